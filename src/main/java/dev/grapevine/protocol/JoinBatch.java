package dev.grapevine.protocol;

import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.JoinState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Batches the join events that subscribers see. A single join is emitted immediately and a burst of joins together, so
 * a cluster that starts all at once shows few intermediate sizes. Rapid batches similarly, though by consensus (Suresh
 * et al., "Stable and Consistent Membership at Scale with Rapid", USENIX ATC 2018, section 4). Only the events are
 * delayed; the other cores learn of every member immediately.
 *
 * <p>A burst continues while each join arrives within a window. The window starts at the quiet time and grows with the
 * logarithm of the burst's size, like the number of gossip rounds. The first join of a burst is emitted immediately.
 * The others are held until a window passes without a join, and for at most {@value #MOST_QUIETS} quiet times after the
 * first held one. Changes to a held member are merged into its join event, and a member that goes while it is held is
 * never emitted unless one of its messages is delivered. Once a member has been emitted, its suspicion, death or leave
 * is never delayed.
 *
 * <p>The members that a joiner finds look like a burst too. If none of them has held its join, there is no burst, and
 * the joiner {@linkplain #endOwnJoin emits them} without waiting.
 *
 * <p>The state is bounded by the member table and by the links over which messages can arrive.
 */
final class JoinBatch {

    /** The maximum time that a join is held, in quiet times. */
    static final int MOST_QUIETS = 32;

    /** Peers hold the second join of a burst for two quiet times, and emit it at their next tick. */
    private static final int SETTLING_QUIETS = 3;

    private final long quiet;
    private final TreeMap<Origin, Effect.MemberChanged> held = new TreeMap<>();

    /** The join and removal events of members that went while held, kept as long as their messages may still arrive. */
    private final TreeMap<Origin, List<Effect>> unseen = new TreeMap<>();

    /** The change to {@code JOINED}, which is emitted together with the held members. */
    private Effect.@Nullable JoinChanged found;

    /** The number of joins in the current or last burst. */
    private int burst;

    /** The window of the local join, if that ended early. */
    private long skippedWindow;

    private long begun;
    private long lastJoin;
    private long firstHeld;

    /** Whether a member was removed in this step. A join in the same step replaces it and is not held. */
    private boolean vacated;

    JoinBatch(Duration quiet) {
        this.quiet = quiet.toNanos();
    }

    /** Starts a burst at the local join, so the members that the node discovers are emitted together. */
    void begin(long now) {
        burst = 1;
        begun = now;
        lastJoin = now;
    }

    /** Emits the members that this one has found, and counts them as a single join, as they have counted this one. */
    void endOwnJoin(Effects out) {
        skippedWindow = window();
        burst = 1;
        show(out);
    }

    /** Returns whether the members that this one has found have had their time to link with it and to emit its join. */
    boolean hasSettled(long now) {
        return now - lastJoin >= Math.max(skippedWindow, SETTLING_QUIETS * quiet) || now - begun >= MOST_QUIETS * quiet;
    }

    /**
     * Handles a status change of a remote member.
     *
     * @param change the member and its new status
     * @param known whether it was present before, either emitted or held
     * @param now the current time in nanoseconds
     * @param out receives the events for subscribers
     */
    void changed(Effect.MemberChanged change, boolean known, long now, Effects out) {
        Origin origin = change.member().origin();
        MemberStatus status = change.status();
        if (status.isPresent()) {
            unseen.remove(origin);
        }
        Effect.MemberChanged join = held.get(origin);
        if (join != null) {
            if (status.isPresent()) {
                held.put(origin, change);
            } else {
                held.remove(origin);
                unseen.put(origin, List.of(join, change));
            }
        } else if (known) {
            vacated |= !status.isPresent();
            out.add(change);
        } else if (status.isPresent()) {
            joined(change, now, out);
        }
    }

    private void joined(Effect.MemberChanged change, long now, Effects out) {
        if (held.isEmpty() && now - lastJoin >= window()) {
            burst = 0;
        }
        burst++;
        lastJoin = now;
        if (burst == 1 || vacated || quiet == 0) {
            out.add(change);
            return;
        }
        if (held.isEmpty()) {
            firstHeld = now;
        }
        held.put(change.member().origin(), change);
    }

    /** Handles a change of the join state. {@code JOINED} is delayed until the held members are emitted. */
    void changed(Effect.JoinChanged change, Effects out) {
        found = null;
        if (change.state() == JoinState.JOINED && !held.isEmpty()) {
            found = change;
        } else {
            out.add(change);
        }
    }

    /** Returns the window, which grows by one quiet time whenever the burst doubles. */
    private long window() {
        return quiet * (Integer.SIZE - Integer.numberOfLeadingZeros(burst));
    }

    /** Emits a held publisher, and its removal if it is gone, before one of its messages is delivered. */
    void heard(Origin publisher, Effects out) {
        if (!held.isEmpty() && held.containsKey(publisher)) {
            show(out);
        } else if (!unseen.isEmpty()) {
            List<Effect> events = unseen.remove(publisher);
            if (events != null) {
                events.forEach(out::add);
            }
        }
    }

    /** Returns whether the member's join has been emitted, whether or not it is still present. */
    boolean isShown(Origin member) {
        return !held.containsKey(member) && !unseen.containsKey(member);
    }

    /** Discards the held events of a removed member whose messages cannot arrive any more. */
    void silent(Origin member) {
        unseen.remove(member);
    }

    boolean isHolding() {
        return !held.isEmpty();
    }

    /** Returns the nanoseconds until the held joins are emitted. */
    long untilTick(long now) {
        return held.isEmpty()
                ? Long.MAX_VALUE
                : Math.min(lastJoin + window() - now, firstHeld + MOST_QUIETS * quiet - now);
    }

    void tick(long now, Effects out) {
        if (untilTick(now) <= 0) {
            show(out);
        }
    }

    /** Emits all held joins. */
    void show(Effects out) {
        List<Effect> shown = new ArrayList<>(held.values());
        if (found != null) {
            shown.add(found);
        }
        held.clear();
        found = null;
        shown.forEach(out::add);
    }

    /** Ends a step. */
    void settle() {
        vacated = false;
    }
}
