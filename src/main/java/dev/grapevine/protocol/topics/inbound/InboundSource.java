package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.StreamIndex;
import dev.grapevine.protocol.topics.stream.IdleStreams;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.TreeEdges;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A remote publisher: its streams by name, with a one-entry cache of the last lookup. */
public final class InboundSource {

    private final Origin origin;
    private final TreeEdges edges = new TreeEdges();
    private final ResponseTracker responses = new ResponseTracker();
    private final ResponseTracker criticalResponses = new ResponseTracker();
    private final StreamIndex<InboundStream> streams = new StreamIndex<>();
    /** The positions of the streams that were evicted or refused; null until the first one. */
    private @Nullable IdleStreams idle;

    private @Nullable InboundStream latest;
    private String latestTopic = "";
    private boolean isGone;
    private boolean isEnded;
    private long goneSince;

    InboundSource(Origin origin) {
        this.origin = origin;
    }

    public Origin origin() {
        return origin;
    }

    /** Returns this member's links in the publisher's tree. */
    TreeEdges edges() {
        return edges;
    }

    ResponseTracker responses(boolean isCritical) {
        return isCritical ? criticalResponses : responses;
    }

    public @Nullable InboundStream find(String topic) {
        InboundStream stream = latest;
        if (stream == null || !latestTopic.equals(topic)) {
            stream = streams.get(topic);
            latest = stream;
            latestTopic = topic;
        }
        return stream;
    }

    void add(String topic, InboundStream stream) {
        streams.put(topic, stream);
        latest = stream;
        latestTopic = topic;
    }

    void remove(InboundStream stream) {
        streams.remove(stream.topic());
        latest = null;
    }

    Collection<InboundStream> streams() {
        return streams.values();
    }

    /** Returns the streams of both priorities for the topic of a stream, or for the topics that match a pattern. */
    public List<InboundStream> select(String name) {
        return streams.select(name);
    }

    /** Returns the last sequence of a stream that was evicted or refused, or 0. */
    public long idleLast(String topic) {
        return idle == null ? 0 : idle.last(topic);
    }

    /** Records the position of a stream that is not in the table. */
    void remember(String topic, long last) {
        if (idle == null) {
            idle = new IdleStreams(Limits.IDLE_STREAMS / 4);
        }
        idle.add(topic, last);
    }

    public boolean isBehind() {
        return streams().stream().anyMatch(stream -> stream.last() < stream.knownLast());
    }

    /** Returns the number of recorded positions. */
    int positions() {
        return idle == null ? 0 : idle.size();
    }

    /** Returns the next sequence of each stream, whether it is in the table or only its position. */
    Map<String, Long> next() {
        Map<String, Long> next = new TreeMap<>();
        if (idle != null) {
            idle.forEach((topic, last) -> next.put(topic, last + 1));
        }
        streams().forEach(stream -> next.put(stream.topic(), stream.last() + 1));
        return next;
    }

    /** Evicts idle streams in excess of {@link Limits#ACTIVE_STREAMS}, and returns them. */
    List<InboundStream> evictIdle(long now) {
        int excess = streams.size() - Limits.ACTIVE_STREAMS;
        if (excess <= 0) {
            return List.of();
        }
        List<InboundStream> unused = streams.values().stream()
                .filter(stream -> stream.isEvictable(now))
                .limit(excess)
                .toList();
        for (InboundStream stream : unused) {
            remove(stream);
            remember(stream.topic(), stream.last());
        }
        return unused;
    }

    /** Returns whether the publisher has departed. */
    public boolean isGone() {
        return isGone;
    }

    /** Returns whether the publisher departed at least the given time ago. */
    public boolean isGoneFor(long nanos, long now) {
        return isGone && now - goneSince >= nanos;
    }

    /** Returns whether the publisher was present at or after the given time, and has not been given up since. */
    public boolean isAwaitedSince(long time) {
        return !isGone || (!isEnded && goneSince - time > 0);
    }

    void ended() {
        isEnded = true;
    }

    void left(long now) {
        if (!isGone) {
            isGone = true;
            goneSince = now;
        }
    }

    void returned() {
        isGone = false;
        isEnded = false;
    }

    public boolean hasBuffered() {
        return streams().stream().anyMatch(InboundStream::hasBuffered);
    }
}
