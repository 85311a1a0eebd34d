package dev.grapevine.protocol.topics.replay;

import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import java.util.BitSet;

/**
 * Finds the oldest retained sequence of a stream by querying every member that may retain it. The search ends when all
 * have responded, or when some have and the others were asked twice. Queries share the request budget with repairs, and
 * those that exceed it follow on later ticks.
 */
final class ReplayStartFinder {

    private final BitSet unanswered = new BitSet();

    /** The unanswered neighbours that are due for a first or repeated query. */
    private final BitSet toAsk = new BitSet();

    private final long last;
    private long oldest = Long.MAX_VALUE;
    private boolean isAnswered;
    private int tries;
    private long due;
    private long timeout;

    /** Creates a search for a stream whose local position is {@code last}. */
    ReplayStartFinder(long last) {
        this.last = last;
    }

    /** Sends the queries that are due, and returns whether the search has ended. */
    boolean isOver(ReplaySession replay, ReplaySources sources, KnownStream stream, long now, Effects out) {
        if (tries == 0) {
            if (sources.isAway(replay, stream.origin(), stream.topic())) {
                return false;
            }
            unanswered.or(sources.whoMayRetain(stream));
            timeout = sources.retryNanos();
            askAll();
        } else if (isOverdue(now)) {
            if (tries >= (isAnswered ? 2 : Limits.REPAIR_ROUNDS)) {
                unanswered.clear();
            } else {
                timeout = Math.min(2 * timeout, Limits.MAX_BACKOFF_NANOS);
                askAll();
            }
        }
        ask(replay, sources, stream, now, out);
        return unanswered.isEmpty();
    }

    private void askAll() {
        toAsk.or(unanswered);
        tries++;
    }

    private void ask(ReplaySession replay, ReplaySources sources, KnownStream stream, long now, Effects out) {
        for (int slot = toAsk.nextSetBit(0); slot >= 0; slot = toAsk.nextSetBit(slot + 1)) {
            Neighbour neighbour = sources.neighbours().at(slot);
            if (neighbour == null) {
                settled(slot);
            } else if (sources.takeRequest(replay)) {
                toAsk.clear(slot);
                due = now + timeout;
                StreamQuery query = new StreamQuery(stream.origin(), stream.topic());
                out.add(new Effect.Send(neighbour.origin(), Lane.CONTROL, query));
            } else {
                return;
            }
        }
    }

    private void settled(int slot) {
        unanswered.clear(slot);
        toAsk.clear(slot);
    }

    /** Returns whether any neighbour has responded. */
    boolean isAnswered() {
        return isAnswered;
    }

    /** Returns whether responses are outstanding. */
    boolean isWaiting() {
        return !unanswered.isEmpty();
    }

    /** Returns whether some responses are overdue. */
    boolean isOverdue(long now) {
        return isWaiting() && toAsk.isEmpty() && due - now <= 0;
    }

    void answered(Neighbour by) {
        settled(by.slot());
        isAnswered = true;
    }

    void answered(Neighbour by, StreamState state) {
        if (state.last() >= last) {
            answered(by);
        } // else the neighbour is behind, or this is a late response to another query
        if (state.retained() <= state.last()) {
            oldest = Math.min(oldest, state.retained());
        }
    }

    void linkDown(Neighbour neighbour) {
        boolean wasAsked = unanswered.get(neighbour.slot());
        settled(neighbour.slot());
        boolean wasLastSource = wasAsked && unanswered.isEmpty() && !isAnswered;
        if (wasLastSource) {
            tries = 0; // restart when another is linked
        }
    }

    /** Returns the oldest sequence that any neighbour retains, or {@link Long#MAX_VALUE} if there is none. */
    long oldest() {
        return oldest;
    }
}
