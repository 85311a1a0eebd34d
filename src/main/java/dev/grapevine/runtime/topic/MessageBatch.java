package dev.grapevine.runtime.topic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.topic.Gap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch of consecutive messages from one publisher, or a gap: a range of messages that the subscriber will not
 * receive.
 *
 * @param origin the publisher
 * @param first the sequence number of the first message
 * @param last the sequence number of the last message
 * @param payloads the payloads, or empty for a gap; a {@link #head} or {@link #tail} shares the whole list
 * @param offset the index of the first message in {@code payloads}
 * @param mayBeLarge whether any of the payloads is large, computed once to avoid repeated scans
 * @param gap the reason for the gap, or null for a batch of messages
 * @param topic the topic if the subscriber has a pattern; null if the batch concerns all that it subscribes to
 */
public record MessageBatch(
        Origin origin,
        long first,
        long last,
        List<Bytes> payloads,
        int offset,
        boolean mayBeLarge,
        Gap.@Nullable Reason gap,
        @Nullable String topic) {

    /** One publisher of one topic, whose sequence numbers are consecutive. */
    record Source(Origin origin, String topic) implements Comparable<Source> {

        @Override
        public int compareTo(Source other) {
            int order = origin.compareTo(other.origin);
            return order != 0 ? order : topic.compareTo(other.topic);
        }
    }

    Source source() {
        return new Source(origin, topic == null ? "" : topic);
    }

    MessageBatch on(String name) {
        return new MessageBatch(origin, first, last, payloads, offset, mayBeLarge, gap, name);
    }

    /** Returns a gap of the same source. */
    MessageBatch toGap(long from, long to, Gap.Reason reason) {
        return new MessageBatch(origin, from, to, List.of(), 0, false, reason, topic);
    }

    public static MessageBatch messages(Origin origin, long first, List<Bytes> payloads) {
        boolean mayBeLarge = false;
        for (Bytes payload : payloads) {
            mayBeLarge |= isLarge(payload);
        }
        return new MessageBatch(origin, first, first + payloads.size() - 1, payloads, 0, mayBeLarge, null, null);
    }

    static MessageBatch gap(Origin origin, long first, long last, Gap.Reason reason) {
        return new MessageBatch(origin, first, last, List.of(), 0, false, reason, null);
    }

    private static boolean isLarge(Bytes payload) {
        return payload.length() > DisseminationFrame.MAX_CHUNK_BYTES;
    }

    /** Returns the gap for messages that were lost in transit. */
    public static MessageBatch lost(Effect.Gap gap) {
        return gap(gap.origin(), gap.from(), gap.to(), Gap.Reason.LOST);
    }

    /** Returns an open-ended gap: messages from {@code next} on may have been published without reaching this node. */
    static MessageBatch openEndedGap(Origin origin, long next) {
        return gap(origin, next, next - 1, Gap.Reason.LOST);
    }

    boolean isGap() {
        return gap != null;
    }

    /** Returns whether this is a gap of which only the start is known. */
    boolean isOpenEnded() {
        return isGap() && last < first;
    }

    /** Returns the number of messages, which is 0 for a gap. */
    int messages() {
        return isGap() ? 0 : (int) (last - first + 1);
    }

    /** Returns the payload at a zero-based index in this batch. */
    Bytes message(int index) {
        return payloads.get(offset + index);
    }

    /** Returns the size of the message at an index if it is large, and 0 otherwise. */
    int largeBytes(int index) {
        Bytes message = message(index);
        return isLarge(message) ? message.length() : 0;
    }

    /** Returns the total size of the large messages. */
    long largeBytes() {
        long bytes = 0;
        for (int i = 0; mayBeLarge && i < messages(); i++) {
            bytes += largeBytes(i);
        }
        return bytes;
    }

    /** Returns the first {@code count} messages. */
    MessageBatch head(int count) {
        return new MessageBatch(origin, first, first + count - 1, payloads, offset, mayBeLarge, null, topic);
    }

    /** Returns the batch without its first {@code skip} messages. */
    MessageBatch tail(int skip) {
        return skip == 0
                ? this
                : new MessageBatch(origin, first + skip, last, payloads, offset + skip, mayBeLarge, null, topic);
    }
}
