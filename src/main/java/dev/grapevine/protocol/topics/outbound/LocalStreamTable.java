package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.topics.stream.IdleStreams;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.RetainedWindow;
import dev.grapevine.protocol.topics.stream.StreamId;
import dev.grapevine.protocol.topics.stream.TreeEdges;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * This member's own streams by name. Of a member that publishes under ever more names, those rest that it has not used for a while:
 * nothing of them is retained, no digest tells of them, and should it use one again it goes on where it was.
 */
final class LocalStreamTable {

    private final Origin self;
    private final int max;
    private final RetainedWindow window;
    private final TreeEdges edges = new TreeEdges();
    private final Map<String, LocalStream> active = new LinkedHashMap<>();
    private final IdleStreams idle = new IdleStreams(Limits.IDLE_STREAMS);
    private final BitSet indexes = new BitSet();
    private long begun;

    /**
     * No streams yet.
     *
     * @param self who publishes them
     * @param max how many there may be that do not rest
     * @param window where they are retained
     */
    LocalStreamTable(Origin self, int max, RetainedWindow window) {
        this.self = self;
        this.max = max;
        this.window = window;
    }

    /** This member's links in the tree of all that it publishes. */
    TreeEdges edges() {
        return edges;
    }

    /** Those that do not rest. */
    Collection<LocalStream> all() {
        return active.values();
    }

    @Nullable LocalStream find(String topic) {
        return active.get(topic);
    }

    /** The last sequence published to a stream, or 0 if it is unknown. */
    long last(String topic) {
        LocalStream stream = active.get(topic);
        return stream != null ? stream.last() : idle.last(topic);
    }

    /** Whether a stream rests that came at least so far: nothing of it is retained. */
    boolean hasIdleUpTo(String topic, long sequence) {
        return !active.containsKey(topic) && sequence <= idle.last(topic);
    }

    /** Whether a stream has begun, or there is room for one more. */
    boolean mayPublish(String topic) {
        return active.containsKey(topic) || active.size() < max;
    }

    /** The stream to publish to; null if there is no room for it. */
    @Nullable LocalStream open(String topic) {
        LocalStream stream = active.get(topic);
        if (stream == null && active.size() < max) {
            long last = idle.last(topic);
            int index = indexes.nextClearBit(0);
            indexes.set(index);
            // Who remembers a stream that is forgotten here would take lower sequences for old messages.
            stream = new LocalStream(
                    new StreamId(self, topic, index, begun++), edges, last > 0 ? last : idle.forgotten());
            active.put(topic, stream);
        }
        return stream;
    }

    /** Where they begin for a peer that is met now. */
    StreamStarts starts(ToLongFunction<LocalStream> next) {
        long[] numbers = new long[indexes.length()];
        active.values().forEach(stream -> numbers[stream.index()] = next.applyAsLong(stream));
        return new StreamStarts(numbers, begun);
    }

    /** Whether readers may have forgotten a stream that was not used for long, as they do of a publisher with so many. */
    boolean mayBeForgotten(LocalStream stream, long now) {
        return begun > Limits.ACTIVE_STREAMS && stream.isUnused(now);
    }

    /** Of many streams lets those rest that were not used for long; all who read them know how far they are. */
    void evictIdle(long now) {
        int excess = active.size() - Limits.ACTIVE_STREAMS;
        if (excess <= 0) {
            return;
        }
        List<LocalStream> unused = active.values().stream()
                .filter(stream -> stream.isEvictable(now))
                .limit(excess)
                .toList();
        for (LocalStream stream : unused) {
            active.remove(stream.topic());
            indexes.clear(stream.index());
            idle.add(stream.topic(), stream.last());
        }
        window.forget(unused);
    }
}
