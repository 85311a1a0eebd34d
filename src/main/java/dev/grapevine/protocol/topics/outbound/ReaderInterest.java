package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import java.util.BitSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The streams that one linked peer has muted, and the skipped messages that it may still need.
 *
 * <p>The peer may have gained a subscriber without this member knowing yet. The answer to a probe follows the requests
 * of all earlier subscribers on the same lane, and so releases what was skipped before the probe. A <em>position</em> is
 * the number of bytes that this member has published to all streams.
 */
final class ReaderInterest {

    static final long NONE = Long.MAX_VALUE;

    /** How long a peer may be silent before it is probed again, or stops counting as catching up. */
    static final long SILENCE_NANOS = 1_000_000_000L;

    private static final long MAX_CATCH_UP_NANOS = 30_000_000_000L;

    private final Origin peer;
    private final BitSet muted = new BitSet();
    private final Map<String, CatchUp> catchUps = new LinkedHashMap<>();
    private long latestResume;

    /** The time of the last request that belongs to a lasting catch-up. */
    private @Nullable Long heardAt;

    /** Whether the peer regards streams as muted that are not. */
    boolean hasIgnoredMutes;

    /** The position of the first message that was skipped since the last probe. */
    private long unprobed = NONE;

    /** The position of the first skipped message that the outstanding probe covers. */
    private long probed = NONE;

    /** A muted stream, which the next probe names. */
    private String skippedStream = "";

    private String probedStream = "";
    private long probedAt;
    private long repeatedAt;

    ReaderInterest(Origin peer) {
        this.peer = peer;
    }

    boolean mutes(LocalStream stream) {
        return muted.get(stream.index());
    }

    /** Ignores a request that a later resume has overtaken. The peer repeats it if it still applies. */
    void mute(LocalStream stream, long number) {
        if (number > latestResume) {
            muted.set(stream.index());
            catchUps.remove(stream.topic());
        }
    }

    void unmute(LocalStream stream) {
        muted.clear(stream.index());
    }

    void resumes(long number) {
        latestResume = Math.max(latestResume, number);
    }

    /** Discards the state of a link. */
    void reset() {
        muted.clear();
        catchUps.clear();
        unprobed = NONE;
        probed = NONE;
    }

    void skipped(LocalStream stream, long position) {
        unprobed = Math.min(unprobed, position);
        skippedStream = stream.topic();
    }

    /** Sends a probe if a message was skipped before the given position, or repeats one that seems lost. */
    void probe(long before, long now, Effects out) {
        if (probed == NONE && unprobed < before) {
            probed = unprobed;
            unprobed = NONE;
            probedStream = skippedStream;
            probedAt = now;
        } else if (probed == NONE || now - repeatedAt < SILENCE_NANOS) {
            return;
        }
        repeatedAt = now;
        out.add(new Effect.Send(peer, Lane.CRITICAL, new CreditRequest(probedStream)));
    }

    void answered(String stream) {
        if (stream.equals(probedStream)) {
            probed = NONE;
        }
    }

    void beginCatchUp(String stream, long position, long now) {
        if (!progressed(stream, now)) {
            catchUps.put(stream, new CatchUp(Math.min(position, Math.min(probed, unprobed)), now));
        }
    }

    /** Records a request for a stream, and returns whether the peer is catching up with it. */
    boolean progressed(String stream, long now) {
        CatchUp catchUp = catchUps.get(stream);
        // Brief catch-ups must not keep alive one whose end was lost.
        if (catchUp != null && now - catchUp.startedAt >= SILENCE_NANOS / 2) {
            heardAt = now;
        }
        return catchUp != null;
    }

    void endCatchUp(String stream) {
        catchUps.remove(stream);
    }

    boolean concerns(LocalStream stream) {
        return mutes(stream) || catchUps.containsKey(stream.topic());
    }

    /** Returns the oldest position that the peer may need. One that leaves a probe unanswered for too long needs none. */
    long oldestNeeded(long timeout, long now) {
        long oldest = probed != NONE && now - probedAt >= timeout ? NONE : Math.min(probed, unprobed);
        for (Iterator<CatchUp> all = catchUps.values().iterator(); all.hasNext(); ) {
            CatchUp first = all.next();
            long age = now - first.startedAt;
            boolean isHeard = heardAt != null && now - heardAt < SILENCE_NANOS;
            if (age < (isHeard ? MAX_CATCH_UP_NANOS : SILENCE_NANOS)) {
                return Math.min(oldest, first.position);
            }
            all.remove();
        }
        return oldest;
    }

    private record CatchUp(long position, long startedAt) {}
}
