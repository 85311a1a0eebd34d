package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Input.Confirm;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.StoreRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The state of one call that waits for other members. */
final class PendingCall {

    /** One store at one peer. */
    record Place(Origin peer, String store) {}

    /** The call's progress with one store at one peer. */
    static final class Progress {
        /** The operations that the peer reported after the call began. */
        @Nullable DotSet reported;

        boolean recovered;

        /** Whether this member has applied {@link #reported}. */
        boolean caughtUp;

        /** Whether the peer has applied {@link PendingCall#required}. */
        boolean stored;

        int answers;
        long answeredAt;
    }

    final Confirm wanted;
    final List<String> stores;
    final long startedAt;

    /** Answers to queries up to this number may predate the call. */
    long lastEarlierQuery;

    /** The key of a write; null for other calls. */
    final @Nullable Bytes key;

    /** The operations that peers must apply, by store; empty until they are known. */
    final Map<String, DotSet> required = new HashMap<>();

    /** The journal position that this member's own disk must reach. */
    long position;

    /** The write, until it is applied. */
    @Nullable Runnable write;

    /** Whether the read phase of a two-phase call has ended. */
    boolean ordered;

    /** Whether every vote so far has reported that no member can have taken this one's slot since its leave. */
    boolean isSlotVacant = true;

    private long censusHash;

    private final Map<Place, Progress> places = new HashMap<>();

    PendingCall(Confirm wanted, List<String> stores, long startedAt, long lastEarlierQuery, @Nullable Bytes key) {
        this.wanted = wanted;
        this.stores = stores;
        this.startedAt = startedAt;
        this.lastEarlierQuery = lastEarlierQuery;
        this.key = key;
    }

    Progress at(Place place) {
        return places.computeIfAbsent(place, unused -> new Progress());
    }

    /** Requires peers to apply everything that this member has applied by now. */
    void requireState(StoreRegistry local) {
        stores.forEach(store -> required.put(store, DotSet.of(local.context(store))));
        position = local.confirmablePosition(wanted.store());
        for (Progress progress : places.values()) {
            progress.stored = false;
            progress.answers = 0;
        }
    }

    /** Continues as a plain read, which only answers to later queries satisfy. */
    void restartAsRead(long lastQuery) {
        lastEarlierQuery = lastQuery;
        required.clear();
        places.clear();
    }

    /** Discards the votes if the census has changed: those of a minority could be a majority of a smaller voter set. */
    void useCensus(long hash, long lastQuery) {
        if (wanted.majority() && hash != censusHash) {
            censusHash = hash;
            lastEarlierQuery = lastQuery;
            places.values().forEach(progress -> progress.recovered = false);
        }
    }

    void answered(Place place, DotSet there, boolean recovered, Time now) {
        Progress progress = at(place);
        DotSet needed = required.get(place.store);
        boolean isNewlyStored = !progress.stored && needed != null && there.containsAll(needed);
        // Only the first answer that qualifies counts, or a busy peer could never be caught up with.
        boolean isFirstToQualify = progress.reported == null
                || (recovered && !progress.recovered)
                || (isNewlyStored && wanted.what() == Confirm.What.WRITTEN_THEN_READ);
        if (isFirstToQualify) {
            progress.reported = there;
            progress.recovered = recovered;
            progress.caughtUp = false;
        }
        progress.recovered &= recovered || !isNewlyStored; // a vote for the read is none for the write
        progress.stored |= isNewlyStored;
        progress.answers++;
        progress.answeredAt = now.nanos();
    }

    void checkApplied(StoreRegistry local) {
        places.forEach((place, progress) -> {
            if (!progress.caughtUp && progress.reported != null) {
                progress.caughtUp = local.hasApplied(place.store, progress.reported);
            }
        });
    }

    /** Returns whether a peer has done all that the call needs of it so far. */
    boolean isSatisfied(Progress progress) {
        return (ordered || isRead(progress)) && (required.isEmpty() || isStored(progress));
    }

    /** A copy at a member without a vote does not count, because majority reads do not ask it. */
    boolean isStored(Progress progress) {
        return progress.stored && (progress.recovered || !wanted.majority());
    }

    boolean isRead(Progress progress) {
        return progress.caughtUp && (progress.recovered || !wanted.majority());
    }

    /** Returns the members for which a condition holds in all stores of the call. */
    Set<Origin> peers(Set<Origin> members, Predicate<Progress> condition) {
        Set<Origin> peers = new TreeSet<>();
        places.forEach((place, progress) -> {
            if (members.contains(place.peer) && condition.test(progress)) {
                peers.add(place.peer);
            }
        });
        for (String store : stores) {
            peers.removeIf(peer -> !condition.test(at(new Place(peer, store))));
        }
        return peers;
    }
}
