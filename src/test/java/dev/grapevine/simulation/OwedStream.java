package dev.grapevine.simulation;

import dev.grapevine.topic.Gap;
import java.util.function.Consumer;

/**
 * What one subscriber is owed of one stream: each message once and in order from its first one on, or a gap in its place.
 *
 * <p>A message comes again only if the subscriber failed to handle it, and is given up after {@link #ATTEMPTS} failures.
 */
final class OwedStream {

    static final int ATTEMPTS = 3;

    private final PublishedStream stream;
    private final Consumer<String> broken;

    /** The subscriber may begin with an earlier message, and with no later one; 0 if it is owed none. */
    private long latestStart;

    /** Like {@link #latestStart}, but without the history that a replay is owed. */
    private long latestLiveStart;

    /** 0 until the subscriber has begun. */
    private long next;

    private boolean toldOfMore;
    private long failed;
    private int failures;

    OwedStream(PublishedStream stream, Consumer<String> broken) {
        this.stream = stream;
        this.broken = broken;
    }

    /** The subscriber is owed all from this message on, unless it has begun already. */
    void owe(long from) {
        if (latestStart == 0) {
            latestStart = from;
            latestLiveStart = stream.called() + 1L;
        }
    }

    /** A crashed publisher's history is gone, even if messages that it sent later are delivered before its removal. */
    void loseHistory() {
        if (latestStart != 0) {
            latestStart = latestLiveStart;
        }
    }

    /** The publisher and the subscriber's member have removed one another: who has not begun is owed nothing. */
    void part() {
        if (next == 0) {
            latestStart = 0;
        }
    }

    PublishedStream published() {
        return stream;
    }

    boolean hasBegun() {
        return next != 0;
    }

    /** Whether the subscriber knows that the publisher may have said more. */
    boolean isToldOfMore() {
        return toldOfMore;
    }

    /** Whatever is missing before this message was hidden from the subscriber. */
    void hideGapBefore(long sequence) {
        next = Math.max(next, sequence);
    }

    void message(long sequence) {
        if (sequence == failed) {
            return; // it comes again
        }
        if (failed != 0) {
            broken("was given " + sequence + " and not " + failed + " again, which it failed to handle");
        }
        expect(sequence, "message " + sequence);
        next = sequence + 1;
        toldOfMore = false;
    }

    void gap(Gap<String> gap) {
        expect(gap.from(), gap.toString());
        if (gap.to() > stream.called()) {
            broken("was told of more than " + stream.called() + " messages by " + gap);
        }
        if (gap.isOpenEnded()) {
            toldOfMore = true;
        } else {
            next = gap.to() + 1;
            toldOfMore = false;
        }
    }

    private void expect(long sequence, String what) {
        if (next == 0 ? latestStart != 0 && sequence > latestStart : sequence != next) {
            broken("was given " + what + " where " + (next == 0 ? latestStart : next) + " was due");
        }
    }

    /** The subscriber has failed to handle this message. */
    void fail(long sequence) {
        failures = sequence == failed ? failures + 1 : 1;
        failed = sequence;
        if (failures > ATTEMPTS) {
            broken("was given " + sequence + " more than " + ATTEMPTS + " times");
        }
    }

    /** The subscriber has handled the message that it was given last. */
    void succeed() {
        failed = 0;
    }

    void giveUp(long sequence) {
        if (sequence != failed || failures != ATTEMPTS) {
            broken("saw " + sequence + " given up, and had failed " + failures + " times with " + failed);
        }
        failed = 0;
    }

    /** When all is calm nothing is missing, or the subscriber knows that a publisher which is gone may have said more. */
    void checkEnd(boolean publisherLives) {
        long due = next == 0 ? latestStart : next;
        int last = publisherLives ? stream.called() : stream.taken();
        if (due != 0 && due <= last && (publisherLives || !toldOfMore)) {
            broken("was neither given " + due + " to " + last + " nor told that they are missing");
        }
        if (failed != 0) {
            broken("was not given " + failed + " again, which it failed to handle");
        }
    }

    private void broken(String what) {
        broken.accept(what + ", of " + stream.key());
    }
}
