package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.StreamIndex;
import dev.grapevine.protocol.topics.stream.IdleStreams;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.RetainedWindow;
import dev.grapevine.protocol.topics.stream.StreamId;
import dev.grapevine.protocol.topics.stream.TreeEdges;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The local streams by name. When there are many, idle ones are evicted: they retain nothing and appear in no digest,
 * but continue their numbering if they are used again.
 */
final class LocalStreamTable {

    private final Origin self;
    private final int max;
    private final RetainedWindow window;
    private final TreeEdges edges = new TreeEdges();
    private final StreamIndex<LocalStream> active = new StreamIndex<>();
    private final IdleStreams idle = new IdleStreams(Limits.IDLE_STREAMS);
    private final BitSet indexes = new BitSet();
    private long begun;

    /** The latest use of any evicted stream, or null. */
    private @Nullable Long evictedUsedAt;

    /**
     * Creates an empty table.
     *
     * @param self the publisher
     * @param max the maximum number of active streams
     * @param window where their messages are retained
     */
    LocalStreamTable(Origin self, int max, RetainedWindow window) {
        this.self = self;
        this.max = max;
        this.window = window;
    }

    /** Returns this member's links in its own broadcast tree. */
    TreeEdges edges() {
        return edges;
    }

    /** Returns the active streams. */
    Collection<LocalStream> all() {
        return active.values();
    }

    List<LocalStream> select(String name) {
        return active.select(name);
    }

    @Nullable LocalStream find(String topic) {
        return active.get(topic);
    }

    /** Returns the last sequence published to a stream, or 0 if it is unknown. */
    long last(String topic) {
        LocalStream stream = active.get(topic);
        return stream != null ? stream.last() : idle.last(topic);
    }

    /** Returns the first sequence that was published at or after a time, or the next one, or 0 if it is evicted. */
    long firstSince(String topic, long time) {
        LocalStream stream = active.get(topic);
        long first = Math.min(
                last(topic) + 1, stream == null ? Long.MAX_VALUE : stream.runs().firstSince(time));
        boolean mayBeEarlier = stream == null || (first > 1 && first == stream.begin());
        return mayBeEarlier && evictedUsedAt != null && evictedUsedAt - time >= 0 ? 0 : first;
    }

    /** Returns whether a stream was evicted at or beyond a sequence, so that nothing of it is retained. */
    boolean hasIdleUpTo(String topic, long sequence) {
        return !active.containsKey(topic) && sequence <= idle.last(topic);
    }

    /** Returns whether the stream exists, or there is capacity for another. */
    boolean mayPublish(String topic) {
        return active.containsKey(topic) || active.size() < max;
    }

    /** Returns the stream to publish to, creating it if necessary, or null if the table is full. */
    @Nullable LocalStream open(String topic) {
        LocalStream stream = active.get(topic);
        if (stream == null && active.size() < max) {
            long last = idle.last(topic);
            int index = indexes.nextClearBit(0);
            indexes.set(index);
            // Start above all dropped positions: a reader that remembers one would discard lower sequences as old.
            stream = new LocalStream(
                    new StreamId(self, topic, index, begun++), edges, last > 0 ? last : idle.forgotten());
            active.put(topic, stream);
        }
        return stream;
    }

    /** Returns the start positions for a peer that is met now. */
    StreamStarts starts(ToLongFunction<LocalStream> next) {
        long[] numbers = new long[indexes.length()];
        active.values().forEach(stream -> numbers[stream.index()] = next.applyAsLong(stream));
        return new StreamStarts(numbers, begun);
    }

    /** Returns whether readers may have evicted an idle stream, as they do for a publisher with many streams. */
    boolean mayBeForgotten(LocalStream stream, long now) {
        return begun > Limits.ACTIVE_STREAMS && stream.isUnused(now);
    }

    /** Evicts and returns idle streams in excess of {@link Limits#ACTIVE_STREAMS}. All readers must know their positions. */
    List<LocalStream> evictIdle(long now) {
        int excess = active.size() - Limits.ACTIVE_STREAMS;
        if (excess <= 0) {
            return List.of();
        }
        List<LocalStream> unused = active.values().stream()
                .filter(stream -> stream.isEvictable(now))
                .limit(excess)
                .toList();
        for (LocalStream stream : unused) {
            active.remove(stream.topic());
            indexes.clear(stream.index());
            idle.add(stream.topic(), stream.last());
            if (evictedUsedAt == null || stream.usedAt() - evictedUsedAt > 0) {
                evictedUsedAt = stream.usedAt();
            }
        }
        window.forget(unused);
        return unused;
    }
}
