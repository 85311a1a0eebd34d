package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.StreamIndex;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.RetainedWindow;
import dev.grapevine.protocol.topics.stream.StreamId;
import dev.grapevine.protocol.topics.stream.TreeEdges;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The local streams by name. When there are many, unused ones are evicted as <em>idle</em>: they appear in no digest,
 * but keep their numbering and their retained messages. The eldest idle streams are <em>forgotten</em>.
 */
final class LocalStreamTable {

    private final Origin self;
    private final int max;
    private final RetainedWindow window;
    private final TreeEdges edges = new TreeEdges();
    private final StreamIndex<LocalStream> active = new StreamIndex<>();
    private final StreamIndex<LocalStream> idle = new StreamIndex<>();
    private final ForgottenStreams forgotten = new ForgottenStreams();
    private final BitSet indexes = new BitSet();
    private long begun;

    /** The latest use of any forgotten stream, or null. */
    private @Nullable Long forgottenUsedAt;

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

    Collection<LocalStream> idle() {
        return idle.values();
    }

    /** Returns the active and idle streams of a topic or pattern. */
    List<LocalStream> select(String name) {
        return Stream.concat(idle.select(name).stream(), active.select(name).stream())
                .toList();
    }

    /** Returns an active stream. */
    @Nullable LocalStream find(String topic) {
        return active.get(topic);
    }

    /** Returns an active or idle stream. */
    @Nullable LocalStream known(String topic) {
        LocalStream stream = active.get(topic);
        return stream != null ? stream : idle.get(topic);
    }

    /** Returns the last sequence published to a stream, or 0 if it is unknown. */
    long last(String topic) {
        LocalStream stream = known(topic);
        return stream != null ? stream.last() : 0;
    }

    /** Returns an upper bound of the last sequence of a stream that may have been forgotten, or else 0. */
    long forgottenLast(String topic) {
        return known(topic) == null ? forgotten.last(topic) : 0;
    }

    /** Returns the first sequence that was published at or after a time, or the next one, or 0 if it is evicted. */
    long firstSince(String topic, long time) {
        LocalStream stream = known(topic);
        long first = Math.min(
                last(topic) + 1, stream == null ? Long.MAX_VALUE : stream.runs().firstSince(time));
        boolean mayBeEarlier = stream == null || (first > 1 && first == stream.begin());
        return mayBeEarlier && forgottenUsedAt != null && forgottenUsedAt - time >= 0 ? 0 : first;
    }

    /** Returns whether the stream exists, or there is capacity for another. */
    boolean mayPublish(String topic) {
        return active.containsKey(topic) || active.size() < max;
    }

    /** Returns the stream to publish to, creating it if necessary, or null if the table is full. */
    @Nullable LocalStream open(String topic) {
        LocalStream stream = active.get(topic);
        if (stream == null && active.size() < max) {
            int index = indexes.nextClearBit(0);
            indexes.set(index);
            StreamId id = new StreamId(self, topic, index, begun++);
            LocalStream before = idle.remove(topic);
            // Start above a forgotten position: a reader that remembers it would discard lower sequences as old.
            stream = before != null ? new LocalStream(id, before) : new LocalStream(id, edges, forgotten.last(topic));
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
            idle.put(stream.topic(), stream);
        }
        if (idle.size() > Limits.IDLE_STREAMS) {
            forget(idle.values().stream()
                    .limit(idle.size() - Limits.IDLE_STREAMS)
                    .toList());
        }
        return unused;
    }

    private void forget(List<LocalStream> eldest) {
        for (LocalStream stream : eldest) {
            idle.remove(stream.topic());
            forgotten.add(stream.topic(), stream.last());
            if (forgottenUsedAt == null || stream.usedAt() - forgottenUsedAt > 0) {
                forgottenUsedAt = stream.usedAt();
            }
        }
        window.forget(eldest);
    }
}
