package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.RetainedRuns;
import dev.grapevine.protocol.topics.stream.RetainedWindow;
import dev.grapevine.protocol.topics.stream.Topology;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the readers of this member's streams and their start positions: linked peers, and unlinked members that may
 * reconnect or have yet to connect. In partial-view mode only neighbours count as linked, and any other peer that asks
 * for a repair is a <em>guest</em> until it is served.
 */
final class Readers {

    /** The maximum number of guests. Further peers are refused, and ask again. */
    static final int MAX_GUESTS = 16;

    /** The start positions that are kept for all removed members together. */
    private static final int MAX_REMOVED_STARTS = 1 << 18;

    private final Topology topology;
    private final LocalStreamTable streams;
    private final RetainedWindow window;
    private final RepairBudget repairs;
    private final Map<Origin, RemoteReader> linked = new LinkedHashMap<>();
    private final Map<Origin, RemoteReader> unlinked = new LinkedHashMap<>();
    private final Map<Origin, RemoteReader> guests = new LinkedHashMap<>();

    /** The most recently removed members. One that returns with the same epoch keeps its start positions. */
    private final Map<Origin, StreamStarts> removed = new LinkedHashMap<>();

    Readers(Topology topology, LocalStreamTable streams, RetainedWindow window, RepairBudget repairs) {
        this.topology = topology;
        this.streams = streams;
        this.window = window;
        this.repairs = repairs;
    }

    boolean isSkipped(RemoteReader reader) {
        return topology.cluster().isSkipped(reader.origin());
    }

    /** Returns the linked readers. */
    Collection<RemoteReader> linked() {
        return linked.values();
    }

    /** Returns the reader for a peer, or null if it is not linked. */
    @Nullable RemoteReader linked(Origin peer) {
        return linked.get(peer);
    }

    /** Returns the reader for a linked peer or a guest, or null for any other peer. */
    @Nullable RemoteReader served(Origin peer) {
        RemoteReader reader = linked.get(peer);
        return reader == null ? guests.get(peer) : reader;
    }

    /** Returns the reader for a guest, or null if it is new and there are too many. */
    @Nullable RemoteReader guest(Origin peer) {
        return guests.size() < MAX_GUESTS
                ? guests.computeIfAbsent(
                        peer, absent -> new RemoteReader(peer, new StreamStarts(new long[0], 0), repairs))
                : guests.get(peer);
    }

    /** Forgets the guests that have been served, continues with the others, and returns whether there are none. */
    boolean serveGuests(long repairBytes, long now, Effects out) {
        guests.values().removeIf(guest -> !guest.isWaiting());
        guests.values().forEach(guest -> guest.tick(repairBytes, now, out));
        return guests.isEmpty();
    }

    /** Returns whether no reader is unlinked or stalled, so that none will need a digest when it reconnects. */
    boolean areAllLinked() {
        return unlinked.isEmpty()
                && linked.keySet().stream()
                        .noneMatch(peer -> topology.cluster().peers().health(peer) == LinkState.STALLED);
    }

    /**
     * Registers a link, and returns the peer's reader.
     *
     * @param peer the peer
     * @param presentSince since when it has been reachable through others, or null if it did not arrive recently
     */
    RemoteReader linkUp(Origin peer, @Nullable Long presentSince) {
        RemoteReader reader = unlinked.remove(peer);
        if (reader == null) {
            reader = linked.get(peer);
        }
        if (reader == null) {
            // Members that arrived in partial-view mode were not recorded. One that arrived long ago knows all streams,
            // except those that started since or that it was partitioned from.
            boolean isOwedAll = topology.wasEverPartial();
            reader = met(peer, presentSince == null ? starts(isOwedAll) : startsOfNeighbour(presentSince));
        }
        linked.put(peer, reader);
        return reader;
    }

    void linkDown(Origin peer) {
        RemoteReader reader = linked.remove(peer);
        if (reader != null) {
            reader.linkDown();
            remember(reader);
        }
    }

    /** Fixes the start positions for a visible member, since the application may publish for it before it is linked. */
    void memberPresent(Origin member) {
        if (!linked.containsKey(member) && !unlinked.containsKey(member)) {
            remember(met(member, starts(false)));
        }
    }

    void memberGone(Origin member) {
        RemoteReader last = linked.remove(member);
        RemoteReader reader = last == null ? unlinked.remove(member) : last;
        // A member that arrived in partial-view mode may have no reader, and may return in a full mesh.
        if (reader != null || (topology.wasEverPartial() && !removed.containsKey(member))) {
            StreamStarts starts = reader == null ? new StreamStarts(new long[0], 0) : reader.starts();
            BoundedMaps.put(removed, member, starts, maxRemoved());
            while (removed.values().stream().mapToLong(StreamStarts::size).sum() > MAX_REMOVED_STARTS) {
                removed.remove(removed.keySet().iterator().next());
            }
        }
    }

    int maxRemoved() {
        return topology.maxDeparted(Limits.REMOVED_PEERS);
    }

    /** Returns the start positions of a removed member, or null if they are not kept. */
    @Nullable StreamStarts removed(Origin member) {
        return removed.get(member);
    }

    /** Creates the reader for a peer that is new, or returns after its removal. */
    private RemoteReader met(Origin peer, StreamStarts now) {
        StreamStarts before = removed.remove(peer);
        return new RemoteReader(peer, before == null ? now : before, repairs);
    }

    private StreamStarts starts(boolean isOwedAll) {
        return streams.starts(stream -> isOwedAll ? stream.begin() : stream.last() + 1);
    }

    /** Starts slightly earlier, because in partial-view mode others may have seen a new neighbour first. */
    private StreamStarts startsOfNeighbour(long presentSince) {
        Map<RetainedRuns, Long> firstAddedSince = window.firstAddedSince(presentSince - Limits.START_LOOKBACK_NANOS);
        return streams.starts(stream -> firstAddedSince.getOrDefault(stream.runs(), stream.last() + 1));
    }

    private void remember(RemoteReader reader) {
        BoundedMaps.put(unlinked, reader.origin(), reader, Limits.UNLINKED_PEERS);
    }
}
