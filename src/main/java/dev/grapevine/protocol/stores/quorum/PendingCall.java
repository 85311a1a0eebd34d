package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.Trait;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Applied;
import dev.grapevine.protocol.frame.Durability;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.protocol.step.Input.Confirm;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.StoreRegistry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The state of one call that waits for other members. */
final class PendingCall {

    /** The call's progress with one store. */
    static final class Part {
        final String store;
        private final Map<Origin, Progress> peers = new HashMap<>();

        /** The operations that peers must apply, if the call {@link PendingCall#isSpreading}. */
        DotSet required = new DotSet();

        Part(String store) {
            this.store = store;
        }

        Progress at(Origin peer) {
            return peers.computeIfAbsent(peer, unused -> new Progress());
        }
    }

    /** The call's progress with one store at one peer. */
    static final class Progress {
        /** The operations that the peer reported after the call began. */
        @Nullable DotSet reported;

        boolean recovered;

        /** Whether the peer granted a read lease with {@link #reported}. */
        boolean isLeased;

        /** Whether this member has applied {@link #reported}. */
        boolean caughtUp;

        /** Whether the peer has applied {@link Part#required}. */
        boolean stored;

        /** Whether those operations are on the peer's disk. The first report of another value is final. */
        Durability durability = Durability.UNSYNCED;

        int answers;
        long answeredAt;
    }

    final Confirm wanted;
    final long startedAt;

    /** The call's store, and then its twin if any member may have written to that. */
    final List<Part> parts = new ArrayList<>(2);

    /** Answers to queries up to this number may predate the call. */
    long lastEarlierQuery;

    /** The key of a write; null for other calls. */
    final @Nullable Bytes key;

    /** Whether peers must apply operations of this member. */
    boolean isSpreading;

    /** The journal position that this member's own disk must reach. */
    long position;

    /** The write, until it is applied. */
    @Nullable Runnable write;

    /** Whether the read phase of a two-phase call has ended. */
    boolean ordered;

    /** Whether every vote so far has reported that no member can have taken this one's slot since its leave. */
    boolean isSlotVacant = true;

    ReadLease.@Nullable Write visibility;

    /** Whether no reader can still miss the write under a lease that this member has granted. */
    boolean hasOutlastedLeases;

    /** Since when the time limit of a write under the read lease runs: it waits for the initial sync first. */
    long limitFrom;

    ReadLease.@Nullable Renewal renewal;

    /** Whether the members that sync on request count only once the writes are on their disks. */
    private final boolean isDurable;

    private long censusHash;

    /** The other store of a map, until it is among the {@link #parts}. */
    private @Nullable String twin;

    PendingCall(Confirm wanted, @Nullable String twin, long startedAt, long lastEarlierQuery, @Nullable Bytes key) {
        this.wanted = wanted;
        this.twin = twin;
        this.startedAt = startedAt;
        this.limitFrom = startedAt;
        this.lastEarlierQuery = lastEarlierQuery;
        this.key = key;
        this.isDurable = (wanted.what() == Confirm.What.WRITTEN || wanted.what() == Confirm.What.WRITTEN_THEN_READ)
                && !Trait.CONFIRMS_WITHOUT_DISK.appliesToStore(TypedValue.name(wanted.store()));
        parts.add(new Part(wanted.store()));
    }

    void includeTwinIf(Predicate<String> mayBeWritten) {
        if (twin != null && mayBeWritten.test(twin)) {
            parts.add(new Part(twin));
            twin = null;
        }
    }

    /** Requires peers to apply everything that this member has applied by now. */
    void requireState(StoreRegistry local) {
        includeTwinIf(local::isWritten);
        isSpreading = true;
        for (Part part : parts) {
            position = Math.max(position, local.confirmablePosition(part.store));
            part.required = DotSet.of(local.context(part.store));
            part.peers.forEach((peer, progress) -> {
                progress.stored = false;
                progress.durability = Durability.UNSYNCED;
                progress.answers = 0;
            });
        }
    }

    /** Continues as a plain read, which only answers to later queries satisfy. */
    void restartAsRead(long lastQuery) {
        lastEarlierQuery = lastQuery;
        isSpreading = false;
        parts.forEach(part -> part.peers.clear());
    }

    /** Discards the votes if the census has changed: those of a minority could be a majority of a smaller voter set. */
    void useCensus(long hash, long lastQuery) {
        if (wanted.majority() && hash != censusHash) {
            censusHash = hash;
            lastEarlierQuery = lastQuery;
            parts.forEach(part -> part.peers.forEach((peer, progress) -> progress.recovered = false));
        }
    }

    /** Records an answer, and returns whether the call has yet to catch up with that peer. */
    boolean answered(Origin peer, Applied answer, DotSet there, boolean recovered, StoreRegistry local, Time now) {
        Part part = parts.get(answer.store().equals(wanted.store()) ? 0 : parts.size() - 1);
        if (answer.number() <= lastEarlierQuery || !part.store.equals(answer.store())) {
            return false;
        }
        includeTwinIf(store -> !ordered && !answer.isTwinEmpty());
        Progress progress = part.at(peer);
        boolean isNewlyStored = isSpreading && !progress.stored && there.containsAll(part.required);
        // Only the first answer that qualifies counts, or a busy peer could never be caught up with.
        boolean isFirstToQualify = progress.reported == null
                || (recovered && !progress.recovered)
                || (isNewlyStored && wanted.what() == Confirm.What.WRITTEN_THEN_READ);
        if (isFirstToQualify) {
            progress.reported = there;
            progress.isLeased = answer.isLeased();
            progress.recovered = recovered;
            progress.caughtUp = !ordered && local.hasApplied(part.store, there);
        }
        progress.recovered &= recovered || !isNewlyStored; // a vote for the read is none for the write
        progress.stored |= isNewlyStored;
        if (awaitsDisk(progress) && progress.stored && (isNewlyStored || there.containsAll(part.required))) {
            progress.durability = answer.durability();
        }
        // The answers to other calls must not postpone the query that waits for the disk.
        if (!(awaitsDisk(progress) && progress.stored)) {
            progress.answers++;
            progress.answeredAt = now.nanos();
        }
        isSlotVacant &= answer.knowsOnlyVoters() || !progress.recovered;
        return !ordered && !progress.caughtUp;
    }

    void checkApplied(StoreRegistry local) {
        parts.forEach(part -> part.peers.forEach((peer, progress) -> {
            if (!progress.caughtUp && progress.reported != null) {
                progress.caughtUp = local.hasApplied(part.store, progress.reported);
            }
        }));
    }

    /** Returns a part whose required operations a peer has yet to confirm, if any. */
    @Nullable Part lackedBy(Origin peer) {
        for (Part part : parts) {
            if (!part.at(peer).stored) {
                return part;
            }
        }
        return null;
    }

    boolean needsDisks() {
        return isDurable && isSpreading;
    }

    boolean awaitsDisk(Progress progress) {
        return needsDisks() && progress.durability == Durability.UNSYNCED;
    }

    /** Returns the worst of a peer's reports about the stores of the call. */
    Durability durabilityAt(Origin peer) {
        Durability first = parts.get(0).at(peer).durability;
        Durability last = parts.get(parts.size() - 1).at(peer).durability;
        return first.compareTo(last) > 0 ? first : last;
    }

    /** Returns whether a peer has done all that the call needs of it so far, apart from a sync. */
    boolean isSatisfied(Progress progress) {
        return (ordered || isRead(progress)) && (!isSpreading || isStored(progress));
    }

    /** A copy at a member without a vote does not count, because majority reads do not ask it. */
    boolean isStored(Progress progress) {
        return progress.stored && (progress.recovered || !wanted.majority());
    }

    boolean isRead(Progress progress) {
        return progress.caughtUp && (progress.recovered || !wanted.majority());
    }

    /** Returns the members for which a condition holds in all stores of the call. */
    List<Origin> peers(Set<Origin> members, Predicate<Progress> condition) {
        List<Origin> peers = new ArrayList<>();
        parts.get(0).peers.forEach((peer, progress) -> {
            boolean holdsInTwin =
                    parts.size() == 1 || condition.test(parts.get(1).at(peer));
            if (holdsInTwin && condition.test(progress) && members.contains(peer)) {
                peers.add(peer);
            }
        });
        return peers;
    }
}
