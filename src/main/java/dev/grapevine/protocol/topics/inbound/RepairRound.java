package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Neighbours;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Selects the neighbour to ask for a stream's lowest hole, which is its first range of missing messages.
 *
 * <p>A round ends when every neighbour has been asked without success. A neighbour that advertises the messages after
 * it was asked is asked once more in that round. Any progress on the hole resets the count of rounds.
 */
public final class RepairRound {

    /** The slots of the neighbours that were asked without success in this round. */
    private final BitSet exhausted = new BitSet();

    /** Neighbours that advertised the messages and were asked because of that. */
    private final BitSet advertisers = new BitSet();

    /** Neighbours that advertised the messages during a backoff, while another advertiser was being asked. */
    private final BitSet queuedAdvertisers = new BitSet();

    private @Nullable Neighbour asked;
    private long holeStart = -1;
    private long goneTo = Long.MAX_VALUE;
    private boolean allAnswered = true;
    private boolean anyEvicted;
    private int rounds;

    /** The rounds without a timeout. A round counts twice if a neighbour had already evicted the messages. */
    private int answeredRounds;

    /** Holes that start at or below this sequence have already been missing for a full set of rounds. */
    private long waitedTo;

    private long lastProgressAt;
    private boolean isPaused;
    private long pausedUntil;

    /** The advertiser that is being asked despite the backoff. */
    private @Nullable Neighbour expedited;

    /** Sets the first sequence of the lowest hole. If it has moved, the rounds restart. */
    public void setFront(long next, long now) {
        if (next != holeStart) {
            holeStart = next;
            progressed(now);
        }
    }

    /** Restarts the rounds, because part of the lowest hole arrived. */
    void progressed(long now) {
        lastProgressAt = now;
        startRound();
        rounds = 0;
        answeredRounds = 0;
        isPaused = false;
        expedited = null;
    }

    private void startRound() {
        exhausted.clear();
        advertisers.clear();
        queuedAdvertisers.clear();
        goneTo = Long.MAX_VALUE;
        allAnswered = true;
        anyEvicted = false;
    }

    /** Returns the neighbour to ask, or null if all were asked without success. */
    public @Nullable Neighbour target(Neighbours neighbours, int preferred) {
        Neighbour current = asked;
        if (current == null || neighbours.at(current.slot()) != current || exhausted.get(current.slot())) {
            Neighbour first = current == null ? neighbours.at(preferred) : null;
            int previousSlot = current == null ? -1 : current.slot();
            asked = first != null && !exhausted.get(preferred) ? first : neighbours.after(previousSlot, exhausted);
        }
        return asked;
    }

    boolean isAsked(Neighbour neighbour) {
        return asked == neighbour;
    }

    /** Selects a neighbour that advertised the messages, unless it was asked without success in this round. */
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
     * Handles a neighbour's advertisement of the first missing message, at most once per neighbour and round. During a
     * round, a neighbour that was asked without success may be asked again. During a backoff, the neighbour is asked
     * immediately, or queued if another advertiser is being asked.
     *
     * @return whether to send the request now
     */
    boolean onAvailable(Neighbour neighbour, long now) {
        int slot = neighbour.slot();
        boolean isPausing = isPausing(now);
        boolean deservesAnotherTry = !advertisers.get(slot) && (isPausing || exhausted.get(slot));
        if (!deservesAnotherTry) {
            return false;
        }
        boolean awaitsExpeditedAnswer = isPausing && expedited != null && expedited == asked;
        if (awaitsExpeditedAnswer) {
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
        return now - lastProgressAt >= nanos;
    }

    /**
     * Records an empty response.
     *
     * @param gone the sequence up to which the neighbour has evicted the messages; 0 if it has not received them yet
     */
    public void answeredEmpty(Neighbour neighbour, long gone) {
        exhausted.set(neighbour.slot());
        goneTo = Math.min(goneTo, gone);
        anyEvicted |= gone > 0;
    }

    /** Records a timeout. */
    public void unanswered(Neighbour neighbour) {
        answeredEmpty(neighbour, 0);
        allAnswered = false;
    }

    /**
     * Returns the sequence up to which all neighbours asked in this round have evicted the messages. It is 0 if one of
     * them timed out or reported no eviction, and {@code Long.MAX_VALUE} before the first response or timeout.
     */
    public long goneTo() {
        return goneTo;
    }

    /**
     * Ends an unsuccessful round, and starts the next.
     *
     * @param extended whether to allow twice as many rounds without a timeout; the limit on all rounds stays the same
     * @return whether to give up: the rounds are used up, or every neighbour responded and these messages were already
     *     missing during all the rounds for an earlier hole
     */
    public boolean isLast(boolean extended) {
        rounds++;
        answeredRounds += !allAnswered ? 0 : anyEvicted ? 2 : 1;
        boolean shouldGiveUp = answeredRounds >= (extended ? 2 : 1) * Limits.REPAIR_ROUNDS
                || rounds >= 2 * Limits.REPAIR_ROUNDS
                || (allAnswered && holeStart <= waitedTo);
        startRound();
        return shouldGiveUp;
    }

    /** Returns whether a neighbour in this round has passed the messages without retaining them. */
    boolean isAnyEvicted() {
        return anyEvicted;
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
