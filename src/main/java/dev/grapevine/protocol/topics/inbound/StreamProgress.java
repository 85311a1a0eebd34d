package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.RetainedWindow;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Delivers one stream in order, each message or a gap in its place, and tracks the delivered range. {@link #next} is 0
 * until the start of the stream for this member is known.
 */
final class StreamProgress {

    private final InboundStream stream;
    private final ReorderBuffer held;
    private final Holes holes;
    private final LargeMessages large;
    private final long pullDelay;
    private long begin;
    private long next;
    private long progressAt;
    private @Nullable RetainedWindow window;

    /** When the stream was opened, or last delivered messages without retaining them. */
    long unretainedAt;

    StreamProgress(InboundStream stream, ReorderBuffer held, Holes holes, LargeMessages large, long pullDelay) {
        this.stream = stream;
        this.held = held;
        this.holes = holes;
        this.large = large;
        this.pullDelay = pullDelay;
    }

    /** Sets the window in which delivered messages are retained for other members; null stops retention. */
    void retainIn(@Nullable RetainedWindow forwarded) {
        window = forwarded;
    }

    boolean isRetained() {
        return window != null;
    }

    long begin() {
        return begin;
    }

    /** Returns the first sequence that is neither delivered nor reported as a gap. */
    long next() {
        return next;
    }

    /** Sets the start of the stream, as far as it is known. */
    void beginWith(long start) {
        begin = start;
        next = start;
    }

    /**
     * Moves the start back to an earlier advertised one, if nothing has been delivered. For a causal stream, dependents
     * of the messages in between may have been delivered, so the start moves only by a large distance. That still keeps
     * a forged start from ending the stream before it begins.
     */
    void beginsBefore(long start, long now) {
        if (begin - start > (StreamName.isCausal(stream.topic()) ? Limits.PULL_MESSAGES : 0)) {
            goBack(start, now);
        }
    }

    /** Moves the start back to sequence 1, if nothing has been delivered. */
    void beginAtOne(long now) {
        if (begin > 1) {
            goBack(1, now);
        }
    }

    private void goBack(long start, long now) {
        if (next > 0 && next == begin) {
            holes.add(start, begin - 1, now + pullDelay);
            beginWith(start);
        }
    }

    /** Records progress on the next message. */
    void progressed(long now) {
        progressAt = now;
    }

    /** Returns the time of the last progress. */
    long progressAt() {
        return progressAt;
    }

    void deliver(long first, List<Bytes> payloads, long now, Effects out) {
        out.add(new Effect.Deliver(stream.topic(), stream.origin(), first, payloads));
        settled(first + payloads.size());
        progressAt = now;
        if (window != null) {
            Publications run = new Publications(
                    stream.origin(),
                    stream.topic(),
                    first,
                    payloads,
                    stream.edges().way());
            window.add(stream.runs(), run, now);
        } else {
            unretainedAt = now;
        }
    }

    /** Delivers the buffered messages that are next in order. */
    void drain(long now, Effects out) {
        for (BufferEntry taken = held.take(next); taken != null; taken = held.take(next)) {
            if (taken.isWhole()) {
                deliver(next, taken.payloads(), now, out);
            } else {
                gap(next, out);
            }
        }
    }

    /** Reports a gap up to a sequence. */
    void gap(long to, Effects out) {
        out.add(new Effect.Gap(stream.topic(), stream.origin(), next, to));
        out.note(ProtocolEvent.GAP_ANNOUNCED);
        settled(to + 1);
    }

    void settled(long upTo) {
        next = upTo;
        large.settle(next);
    }
}
