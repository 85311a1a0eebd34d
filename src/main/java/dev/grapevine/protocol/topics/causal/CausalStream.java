package dev.grapevine.protocol.topics.causal;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.topics.causal.CausalEnvelope.Cause;
import dev.grapevine.protocol.topics.stream.Limits;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One publisher's stream in a causal topic: the delivered position, and the parts that wait for dependencies. */
final class CausalStream {

    /**
     * Consecutive messages of which only the first has new dependencies, or a gap in their place.
     *
     * @param first the first sequence
     * @param last the last sequence, inclusive
     * @param causes the dependencies of the first message
     * @param payloads the messages; empty for a gap
     * @param since the time of arrival
     */
    record Part(long first, long last, List<Cause> causes, List<Bytes> payloads, long since) {
        boolean isGap() {
            return payloads.isEmpty();
        }

        long cost() {
            long cost = Limits.RUN_OVERHEAD + (long) Limits.CAUSE_OVERHEAD * causes.size();
            for (Bytes payload : payloads) {
                cost += Limits.cost(payload);
            }
            return cost;
        }

        /** Returns an equal part that pins about as much memory as it is charged for. */
        Part compact() {
            return new Part(
                    first, last, causes, payloads.stream().map(Part::compact).toList(), since);
        }

        /** Copies a payload that is a view of a much larger frame. */
        private static Bytes compact(Bytes payload) {
            return payload.read((array, offset, length) ->
                    array.length <= length + length / 4 && !(payload instanceof HeaderedBytes)
                            ? payload
                            : HeaderedBytes.copy(payload));
        }
    }

    private final CausalTopic topic;
    private final Origin origin;
    private final ArrayDeque<Part> waiting = new ArrayDeque<>();

    /** Publishers that are not waited for, until their delivered position moves from the one recorded here. */
    private final Map<Origin, Long> skipped = new LinkedHashMap<>();

    private long delivered;
    private boolean hasDelivered;
    private int met;
    private @Nullable Origin waitsFor;
    private boolean isUnheard;

    /**
     * Creates a stream with nothing delivered.
     *
     * @param topic the topic
     * @param origin the publisher
     * @param delivered the sequence before the first one to deliver
     */
    CausalStream(CausalTopic topic, Origin origin, long delivered) {
        this.topic = topic;
        this.origin = origin;
        this.delivered = delivered;
    }

    CausalTopic topic() {
        return topic;
    }

    Origin origin() {
        return origin;
    }

    /** Returns the last sequence that was delivered or reported as a gap. */
    long delivered() {
        return delivered;
    }

    void delivered(long last) {
        delivered = last;
        hasDelivered = true;
        met = 0;
    }

    /** Returns false while the position is only where the stream starts for this member. */
    boolean hasDelivered() {
        return hasDelivered;
    }

    void add(Part part) {
        waiting.addLast(part);
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    @Nullable Part peek() {
        return waiting.peekFirst();
    }

    Part take() {
        return waiting.removeFirst();
    }

    /** Returns whether possible tail loss must be reported after the buffered parts. */
    boolean isUnheard() {
        return isUnheard;
    }

    void unheard(boolean unheard) {
        isUnheard = unheard;
    }

    /** Returns the first cause of the head part that is not known to be met, or null if all are met. */
    @Nullable Cause next(Part first) {
        return met < first.causes().size() ? first.causes().get(met) : null;
    }

    /** Marks that cause as met, so that it is not checked again. */
    void met() {
        met++;
    }

    /** Returns the publisher that the head part is waiting for, or null if it is not blocked. */
    @Nullable Origin waitsFor() {
        return waitsFor;
    }

    void waitsFor(@Nullable Origin publisher) {
        waitsFor = publisher;
    }

    /** Stops waiting for a publisher, as long as its delivered position stays the same. */
    void skip(Origin publisher, long deliveredOfPublisher) {
        BoundedMaps.putLast(skipped, publisher, deliveredOfPublisher, Limits.SKIPPED_PUBLISHERS);
    }

    /** Returns whether a publisher was skipped, and nothing of it has been delivered since. */
    boolean isSkipped(Origin publisher, long deliveredOfPublisher) {
        Long then = skipped.get(publisher);
        return then != null && then == deliveredOfPublisher;
    }
}
