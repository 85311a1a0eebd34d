package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Neighbours;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Which neighbour is asked for what a stream lacks, and which of them had nothing. A round is over when every neighbour was
 * asked for the lowest hole in vain, or twice if it said meanwhile that it has something; each time that something of it comes, the
 * first round begins.
 */
public final class RepairRound {

    private final BitSet exhausted = new BitSet();

    /** Who said that it has something by now and was asked for it. */
    private final BitSet advertisers = new BitSet();

    /** Who said so in a pause while another was asked. */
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

    /** The lowest hole begins here now: if that is further on than before, all of it begins anew. */
    public void setFront(long next, long now) {
        if (next != front) {
            front = next;
            progressed(now);
        }
    }

    /** Something of the lowest hole came. */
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

    /** Whom to ask; null if all were asked in vain. */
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

    /** A neighbour tells of what is missing: it is asked first, unless it had nothing in this round. */
    void prefer(Neighbour neighbour) {
        if (!exhausted.get(neighbour.slot())) {
            asked = neighbour;
        }
    }

    /** Nobody has anything: nobody is asked before a time, unless somebody says that it has something by now. */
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
     * A neighbour says that it has by now what is missing first, which is believed once before the round or the pause ends. In a
     * round it is asked again; in a pause it is asked at once, unless another is that said so.
     *
     * @return whether what is missing is to be asked for now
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

    /** Whoever was asked in a pause has nothing: whether another said meanwhile that it has something, who is asked now. */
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

    /** Whether nothing of the lowest hole came for so long. */
    boolean isStuck(long now, long nanos) {
        return now - frontSince >= nanos;
    }

    /** A neighbour answered that it has nothing: it never will up to a sequence, or only not yet, for 0. */
    public void answeredEmpty(Neighbour neighbour, long gone) {
        exhausted.set(neighbour.slot());
        goneTo = Math.min(goneTo, gone);
        isGoneForSome |= gone > 0;
    }

    /** A neighbour did not answer. */
    public void unanswered(Neighbour neighbour) {
        answeredEmpty(neighbour, 0);
        allAnswered = false;
    }

    /** Up to where none that was asked in this round will ever have anything; 0 for nowhere. */
    public long goneTo() {
        return goneTo;
    }

    /**
     * A round ended with nothing; the next one begins.
     *
     * @param extended whether twice as many are worth it
     * @return whether it was the last that is worth it: there were enough, or this hole has been there for so long already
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

    /** Nobody had what is missing first, in many rounds: what is missing behind it was missing as long. */
    void waitedTo(long sequence) {
        waitedTo = Math.max(waitedTo, sequence);
    }

    /** The slot belongs to nobody any more. */
    public void forget(int slot) {
        exhausted.clear(slot);
        advertisers.clear(slot);
        queuedAdvertisers.clear(slot);
        expedited = expedited != null && expedited.slot() == slot ? null : expedited;
    }
}
