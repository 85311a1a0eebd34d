package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.topics.stream.ByteBudget;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Pacer;
import dev.grapevine.protocol.topics.stream.Range;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The large messages of one stream that are announced but not settled. Each counts against the reorder budget from its
 * announcement until it is settled, but the stream's next message is always admitted.
 */
final class LargeMessages {

    private final InboundStream stream;
    private final DisseminationSettings settings;
    private final Pacer pacer;
    private final ByteBudget budget;
    private final ReorderBuffer held;
    private final Holes holes;
    private NavigableMap<Long, Transfer> transfers = Collections.emptyNavigableMap();

    /** Settled messages that are being fetched again for replays. */
    private NavigableMap<Long, Transfer> again = Collections.emptyNavigableMap();

    LargeMessages(
            InboundStream stream,
            DisseminationSettings settings,
            Pacer pacer,
            ByteBudget budget,
            ReorderBuffer held,
            Holes holes) {
        this.stream = stream;
        this.settings = settings;
        this.pacer = pacer;
        this.budget = budget;
        this.held = held;
        this.holes = holes;
    }

    @Nullable Transfer find(long sequence) {
        Transfer transfer = transfers.get(sequence);
        return transfer == null ? again.get(sequence) : transfer;
    }

    /** Returns a copy of the transfers in a range. */
    List<Transfer> within(Range range) {
        return all().stream()
                .filter(transfer -> range.from() <= transfer.sequence() && transfer.sequence() <= range.to())
                .toList();
    }

    /** Returns a copy of all transfers. */
    List<Transfer> all() {
        if (transfers.isEmpty() && again.isEmpty()) {
            return List.of();
        }
        List<Transfer> all = new ArrayList<>(again.values());
        all.addAll(transfers.values());
        return all;
    }

    /** Moves a message from the holes to the reorder buffer; returns false if there is no capacity. */
    boolean place(Transfer transfer, long now) {
        long at = transfer.sequence();
        if (!held.place(transfer, at == stream.next())) {
            return false;
        }
        holes.remove(at, at, now);
        return true;
    }

    /** Turns a message back into a hole, because it has no holder left. */
    void suspend(Transfer transfer, long now) {
        held.displace(transfer);
        if (stream.isOpen()) {
            holes.add(transfer.sequence(), transfer.sequence(), now);
        }
    }

    /** Returns the existing or a new transfer for an announcement, or null if there is no capacity for it. */
    @Nullable Transfer announced(Announcement announcement, boolean isNext) {
        Transfer known = transfers.get(announcement.sequence());
        if (known != null && known.length() == announcement.length()) {
            return known;
        }
        if (known != null) {
            forget(known);
        }
        int overhead = overhead(announcement);
        boolean hasCapacity = budget.reserve(overhead);
        if (!hasCapacity && !isNext) {
            return null;
        }
        Transfer transfer = create(announcement, hasCapacity ? overhead : 0, false);
        if (transfers.isEmpty()) {
            transfers = new TreeMap<>();
        }
        transfers.put(transfer.sequence(), transfer);
        return transfer;
    }

    private int overhead(Announcement announcement) {
        boolean isFetched = announcement.length() <= settings.maxPayloadBytes();
        return Limits.transferOverhead(isFetched ? announcement.length() : 0)
                + announcement.headers().length();
    }

    private Transfer create(Announcement announcement, int overhead, boolean isForReplay) {
        return new Transfer(
                stream,
                announcement,
                announcement.length() > settings.maxPayloadBytes(),
                pacer.failoverNanos(),
                overhead,
                isForReplay);
    }

    /** Adds a transfer of a settled message for a replay. The first is always admitted; others need capacity. */
    boolean fetchForReplay(Announcement announcement) {
        if (again.containsKey(announcement.sequence())) {
            return true;
        }
        int overhead = overhead(announcement);
        boolean hasCapacity = budget.reserve(overhead);
        if (again.isEmpty()) {
            again = new TreeMap<>();
        } else if (!hasCapacity) {
            return false;
        }
        again.put(announcement.sequence(), create(announcement, hasCapacity ? overhead : 0, true));
        return true;
    }

    /** Removes a transfer, and releases its budget. */
    void forget(Transfer transfer) {
        (transfer.isForReplay() ? again : transfers).remove(transfer.sequence());
        transfer.over();
        budget.release(transfer.overhead() + transfer.reserved());
    }

    /** Removes the transfers before a sequence, which are delivered or reported as gaps. */
    void settle(long next) {
        while (!transfers.isEmpty() && transfers.firstKey() < next) {
            forget(transfers.firstEntry().getValue());
        }
    }

    /** Returns the sequence of the first matching transfer, or {@link Long#MAX_VALUE} if there is none. */
    long first(Predicate<Transfer> which) {
        for (Transfer transfer : transfers.values()) {
            if (which.test(transfer)) {
                return transfer.sequence();
            }
        }
        return Long.MAX_VALUE;
    }

    /** Returns the first queued transfer, or null. */
    @Nullable Transfer firstWaiting() {
        Transfer first = firstWaiting(transfers);
        return first == null ? firstWaiting(again) : first;
    }

    private static @Nullable Transfer firstWaiting(NavigableMap<Long, Transfer> transfers) {
        for (Transfer transfer : transfers.values()) {
            if (transfer.isUnfinished() && !transfer.isRunning()) {
                return transfer;
            }
        }
        return null;
    }
}
