package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.topics.stream.IdleStreams;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.TreeEdges;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Another member as a publisher: its streams by topic, with the one used last at hand. */
public final class InboundSource {

    private final Origin origin;
    private final TreeEdges edges = new TreeEdges();
    private final Map<String, InboundStream> streams = new LinkedHashMap<>();
    /** How far those were that rest; null if none ever did. */
    private @Nullable IdleStreams idle;

    private @Nullable InboundStream latest;
    private String latestTopic = "";
    private boolean isGone;
    private long goneSince;

    InboundSource(Origin origin) {
        this.origin = origin;
    }

    public Origin origin() {
        return origin;
    }

    /** This member's links in the tree of all that it publishes. */
    TreeEdges edges() {
        return edges;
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

    Collection<InboundStream> streams() {
        return streams.values();
    }

    /** The last sequence of a stream that rests, or 0. */
    long idleLast(String topic) {
        return idle == null ? 0 : idle.last(topic);
    }

    /** Of many streams lets those rest that did not go on for long; which. */
    List<InboundStream> evictIdle(long now) {
        int excess = streams.size() - Limits.ACTIVE_STREAMS;
        if (excess <= 0) {
            return List.of();
        }
        List<InboundStream> unused = streams.values().stream()
                .filter(stream -> stream.isEvictable(now))
                .limit(excess)
                .toList();
        IdleStreams remembered = idle == null ? new IdleStreams(Limits.IDLE_STREAMS / 4) : idle;
        idle = remembered;
        for (InboundStream stream : unused) {
            streams.remove(stream.topic());
            remembered.add(stream.topic(), stream.last());
        }
        latest = null;
        return unused;
    }

    /** Whether the member left. */
    public boolean isGone() {
        return isGone;
    }

    /** Whether the member left so long ago. */
    public boolean isGoneFor(long nanos, long now) {
        return isGone && now - goneSince >= nanos;
    }

    void left(long now) {
        isGone = true;
        goneSince = now;
    }

    void returned() {
        isGone = false;
    }

    void forgetLatest() {
        latest = null;
    }
}
