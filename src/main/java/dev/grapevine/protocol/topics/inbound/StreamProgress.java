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
 * From where on, and up to where, a stream was given to this member's subscribers: in order, each message or a gap. As long as
 * nobody told where it begins for this member, {@link #next} is 0.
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

    StreamProgress(InboundStream stream, ReorderBuffer held, Holes holes, LargeMessages large, long pullDelay) {
        this.stream = stream;
        this.held = held;
        this.holes = holes;
        this.large = large;
        this.pullDelay = pullDelay;
    }

    /** From now on what is delivered is retained for others; null for no longer. */
    void retainIn(@Nullable RetainedWindow forwarded) {
        window = forwarded;
    }

    boolean isRetained() {
        return window != null;
    }

    long begin() {
        return begin;
    }

    /** The first sequence that is neither delivered nor announced as a gap. */
    long next() {
        return next;
    }

    /** It begins with a sequence, as far as is known. */
    void beginWith(long start) {
        begin = start;
        next = start;
    }

    /**
     * Another tells of an earlier beginning than the one that was told first: as long as nothing was given since, that counts.
     * Where order is causal it has to be much earlier, so that whoever invents sequences does not end a stream before it has
     * begun: what depends on the messages between may have been given.
     */
    void beginsBefore(long start, long now) {
        if (begin - start > (StreamName.isCausal(stream.topic()) ? Limits.PULL_MESSAGES : 0)) {
            goBack(start, now);
        }
    }

    /** The stream begins with its first message, if nothing was given yet. */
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

    /** Something of what is next came. */
    void progressed(long now) {
        progressAt = now;
    }

    /** When that was last. */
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
        }
    }

    /** Delivers what was held back and is next. */
    void drain(long now, Effects out) {
        for (BufferEntry taken = held.take(next); taken != null; taken = held.take(next)) {
            if (taken.isWhole()) {
                deliver(next, taken.payloads(), now, out);
            } else {
                gap(next, out);
            }
        }
    }

    /** What is missing up to a sequence will not come. */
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
