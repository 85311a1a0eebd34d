package dev.grapevine.protocol.stores.replica;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.HybridClock;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.Rewrite;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.StateMerge;
import dev.grapevine.crdt.VisibleEntries;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Merges another replica's full state into a store in bounded steps. The state becomes visible atomically at the end.
 */
final class StateImporter {

    /** Keys merged per step, which is about a millisecond of work. */
    private static final int STEP_KEYS = 4096;

    private final StoreReplica replica;
    private final @Nullable VisibleEntries shown;
    private final HybridClock clock;
    private @Nullable Incoming incoming;

    /**
     * A state that is being merged.
     *
     * @param takesOver whether its pruned history is adopted, because this member is joining or rejoining its cluster
     * @param floor the previous local floor of pruned origins
     */
    private record Incoming(Origin from, DotMap.Snapshot state, StateMerge merge, boolean takesOver, long floor) {}

    StateImporter(StoreReplica replica, @Nullable VisibleEntries shown, HybridClock clock) {
        this.replica = replica;
        this.shown = shown;
        this.clock = clock;
    }

    /** Returns whether a received state is still being merged. */
    boolean isInProgress() {
        return incoming != null;
    }

    void begin(Origin from, DotMap.Snapshot state) {
        DotSet context = replica.map().context();
        DotSet.Past past = context.past(DotSet.of(state.context()));
        if (past == DotSet.Past.AHEAD) {
            return; // another state was merged since this one was requested
        }
        boolean takesOver = past == DotSet.Past.BEHIND;
        long floor = takesOver ? context.giveUpFloor() : 0;
        if (floor != 0) {
            replica.contextChanged();
        }
        incoming = new Incoming(from, state, merge(state), takesOver, floor);
    }

    /** Fills an empty replica in one step, because the node has not joined yet. */
    void restore(DotMap.Snapshot state, Time now) {
        StateMerge merge = merge(state);
        while (!step(merge, now)) {}
        finish(merge);
    }

    private StateMerge merge(DotMap.Snapshot state) {
        return shown == null ? replica.map().merge(state) : shown.merge(state);
    }

    private boolean step(StateMerge merge, Time now) {
        return shown == null ? merge.step(STEP_KEYS) : shown.step(STEP_KEYS, now.wallMillis());
    }

    /** Makes the merged state visible, and returns the previous entries. */
    private SortedTree<Siblings> finish(StateMerge merge) {
        SortedTree<Siblings> held = merge.complete();
        if (shown != null) {
            shown.merged(held);
        }
        return held;
    }

    /** Performs one step of the merge, if one is in progress. */
    void proceed(Time now, Effects out) {
        Incoming current = incoming;
        if (current != null && step(current.merge, now)) {
            incoming = null;
            complete(current, now, out);
        }
    }

    private void complete(Incoming current, Time now, Effects out) {
        if (!replica.hasCapacityFor(current.state.context())) {
            current.merge.abandon();
            if (shown != null) {
                shown.abandoned();
            }
            String detail = replica.name() + ": received state has too many origins or dot ranges";
            out.add(new Effect.Rejected(RejectReason.CONTEXT_OVERFLOW, current.from, detail));
            return;
        }
        List<Rewrite> rewrites = current.takesOver
                ? Rewrite.between(replica.map(), current.floor, replica.dots().lastHeard(), current.state)
                : List.of();
        SortedTree<Siblings> before = replica.shown();
        replica.replaced(finish(current.merge));
        reissue(rewrites, now, out);
        replica.removeRevivedUnseen(now, out);
        out.add(new Effect.StateMerged(replica.name(), before, replica.shown(), current.from));
        out.note(ProtocolEvent.STATE_TRANSFERRED);
        replica.filled();
    }

    /**
     * Reissues the operations that others would reject because they pruned the origin. They become visible with the
     * state.
     */
    private void reissue(List<Rewrite> rewrites, Time now, Effects out) {
        for (Rewrite rewrite : rewrites) {
            Sibling lost = rewrite.lost();
            HybridTimestamp stamp = lost == null ? clock.now(now.wallMillis()) : lost.stamp();
            Bytes value = lost == null ? null : lost.value();
            Operation reissued = new Operation(
                    replica.dots().next(stamp, clock, now), stamp, rewrite.key(), value, rewrite.superseded());
            replica.applyNow(reissued, change -> {});
        }
        if (!rewrites.isEmpty()) {
            out.add(new Effect.Noted(ProtocolEvent.WRITTEN_ANEW, rewrites.size()));
        }
    }
}
