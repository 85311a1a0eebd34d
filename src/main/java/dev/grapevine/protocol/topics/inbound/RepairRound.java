package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Neighbours;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Selects the neighbour to ask for a stream's lowest hole, and tracks those that had nothing. A round ends when every
 * neighbour was asked without success, or twice if it advertised the messages in between. Any progress on the hole
 * restarts the count of rounds.
 */
public final class RepairRound {

    private final BitSet exhausted = new BitSet();

    /** Neighbours that advertised the messages and were asked because of that. */
    private final BitSet advertisers = new BitSet();

    /** Neighbours that advertised them during a backoff while another was being asked. */
    private final BitSet queuedAdvertisers = new BitSet();

    private @Nullable Neighbour asked;
    private long front = -1;
    private long goneTo = Long.MAX_VALUE;
    private boolean allAnswered = true;
    private boolean isGoneForSome;
    private int rounds;
    private int answeredRounds;
    private long waitedTo;
    private long frontSince;
    private boolean isPaused;
    private long pausedUntil;
    private @Nullable Neighbour expedited;

    /** Sets the start of the lowest hole. If it has moved, the rounds restart. */
    public void setFront(long next, long now) {
        if (next != front) {
            front = next;
            progressed(now);
        }
    }

    /** Restarts the rounds, because part of the lowest hole arrived. */
    void progressed(long now) {
        frontSince = now;
        begin();
        rounds = 0;
        answeredRounds = 0;
        isPaused = false;
        expedited = null;
    }

    private void begin() {
        exhausted.clear();
        advertisers.clear();
        queuedAdvertisers.clear();
        goneTo = Long.MAX_VALUE;
        allAnswered = true;
        isGoneForSome = false;
    }

    /** Returns the neighbour to ask, or null if all were asked without success. */
    public @Nullable Neighbour target(Neighbours neighbours, int preferred) {
        Neighbour current = asked;
        if (current == null || neighbours.at(current.slot()) != current || exhausted.get(current.slot())) {
            Neighbour first = current == null ? neighbours.at(preferred) : null;
            int behind = current == null ? -1 : current.slot();
            asked = first != null && !exhausted.get(preferred) ? first : neighbours.after(behind, exhausted);
        }
        return asked;
    }

    boolean isAsked(Neighbour neighbour) {
        return asked == neighbour;
    }

    /** Selects a neighbour that advertised the messages, unless it had nothing in this round. */
    void prefer(Neighbour neighbour) {
        if (!exhausted.get(neighbour.slot())) {
            asked = neighbour;
        }
    }

    /** Backs off until the given time, unless a neighbour advertises the messages earlier. */
    void pause(long until) {
        isPaused = true;
        pausedUntil = until;
        expedited = null;
    }

    boolean isPausing(long now) {
        return isPaused && now - pausedUntil < 0;
    }

    long pausedUntil() {
        return pausedUntil;
    }

    /**
     * Handles a neighbour advertising the first missing message, which is honoured once per round or backoff. During a
     * round it is asked again. During a backoff it is asked immediately, unless another advertiser is being asked.
     *
     * @return whether to send the request now
     */
    boolean onAvailable(Neighbour neighbour, long now) {
        int slot = neighbour.slot();
        boolean isPausing = isPausing(now);
        if (advertisers.get(slot) || (!isPausing && !exhausted.get(slot))) {
            return false;
        }
        if (isPausing && expedited != null && expedited == asked) {
            queuedAdvertisers.set(slot);
            return false;
        }
        advertisers.set(slot);
        exhausted.clear(slot);
        if (isPausing) {
            expedite(neighbour);
        }
        return isPausing;
    }

    private void expedite(Neighbour neighbour) {
        asked = neighbour;
        expedited = neighbour;
    }

    /** Selects the next queued advertiser after an empty response during a backoff; returns false if there is none. */
    boolean expediteNext(Neighbours neighbours) {
        expedited = null;
        for (int slot = queuedAdvertisers.nextSetBit(0); slot >= 0; slot = queuedAdvertisers.nextSetBit(slot + 1)) {
            queuedAdvertisers.clear(slot);
            Neighbour next = neighbours.at(slot);
            if (next != null && !advertisers.get(slot)) {
                advertisers.set(slot);
                expedite(next);
                return true;
            }
        }
        return false;
    }

    /** Returns whether the lowest hole has made no progress for the given time. */
    boolean isStuck(long now, long nanos) {
        return now - frontSince >= nanos;
    }

    /** Records an empty response: the messages are evicted up to {@code gone}, or not yet received if that is 0. */
    public void answeredEmpty(Neighbour neighbour, long gone) {
        exhausted.set(neighbour.slot());
        goneTo = Math.min(goneTo, gone);
        isGoneForSome |= gone > 0;
    }

    /** Records a timeout. */
    public void unanswered(Neighbour neighbour) {
        answeredEmpty(neighbour, 0);
        allAnswered = false;
    }

    /** Returns the sequence up to which all neighbours asked in this round have evicted the messages, or 0. */
    public long goneTo() {
        return goneTo;
    }

    /**
     * Ends an unsuccessful round, and starts the next.
     *
     * @param extended whether to allow twice as many rounds
     * @return whether to give up: the rounds are used up, or this hole was already missing throughout those of an
     *     earlier one
     */
    public boolean isLast(boolean extended) {
        rounds++;
        answeredRounds += !allAnswered ? 0 : isGoneForSome ? 2 : 1;
        boolean enough = answeredRounds >= (extended ? 2 : 1) * Limits.REPAIR_ROUNDS
                || rounds >= 2 * Limits.REPAIR_ROUNDS
                || (allAnswered && front <= waitedTo);
        begin();
        return enough;
    }

    int rounds() {
        return rounds;
    }

    /** Records that the holes up to a sequence have already been missing for a full set of rounds. */
    void waitedTo(long sequence) {
        waitedTo = Math.max(waitedTo, sequence);
    }

    /** Resets the state of a slot whose link was closed. */
    public void forget(int slot) {
        exhausted.clear(slot);
        advertisers.clear(slot);
        queuedAdvertisers.clear(slot);
        expedited = expedited != null && expedited.slot() == slot ? null : expedited;
    }
}
