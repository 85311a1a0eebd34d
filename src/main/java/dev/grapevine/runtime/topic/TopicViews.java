package dev.grapevine.runtime.topic;

import dev.grapevine.protocol.frame.PatternIndex;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.runtime.support.WeakValueCache;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** The registry of a node's topics and patterns. Each is kept only while it has a local subscriber or is referenced. */
public final class TopicViews {

    /** By topic name, or by the stream name of a pattern. */
    private final WeakValueCache<TopicChannel<?>> topics = new WeakValueCache<>();

    /** Strong references to the channels that have subscribers, by stream name. */
    private final Map<String, TopicChannel<?>> subscribed = new ConcurrentSkipListMap<>();

    /** The patterns that have subscribers. Guarded by itself. */
    private final PatternIndex patterns = new PatternIndex();

    private volatile boolean hasPatterns;
    private volatile boolean completed;

    /**
     * Returns the topic with the given name. Thread-safe.
     *
     * @param name the name, or the stream name of a pattern
     * @param factory creates the topic if it is not in use; receives the callback to which the topic reports whether it
     *     has subscribers
     */
    public TopicChannel<?> of(String name, Function<BiConsumer<TopicChannel<?>, Boolean>, TopicChannel<?>> factory) {
        TopicChannel<?> topic = topics.of(name, () -> factory.apply(this::subscribersChanged));
        if (completed) {
            topic.complete();
        }
        return topic;
    }

    /** See {@link WeakValueCache#pinValues()}. */
    public void pinViews() {
        topics.pinValues();
    }

    private void subscribersChanged(TopicChannel<?> topic, boolean hasAny) {
        if (hasAny) {
            subscribed.put(topic.stream(), topic);
        } else {
            subscribed.remove(topic.stream());
        }
        if (topic.isPattern()) {
            synchronized (patterns) {
                if (hasAny) {
                    patterns.add(topic.stream());
                } else {
                    patterns.remove(topic.stream());
                }
                hasPatterns = !patterns.isEmpty();
            }
        }
    }

    /** Passes a stream's batch to the subscribers of its topic and of matching patterns. Called on the event loop. */
    public void offer(String stream, MessageBatch batch, Consumer<? super DrainSubscription<?>> toWake) {
        String name = StreamName.topic(stream);
        offer(name, stream, batch, toWake);
        if (hasPatterns) {
            matching(name).forEach(pattern -> offer(pattern, stream, batch, toWake));
        }
    }

    private List<String> matching(String topic) {
        synchronized (patterns) {
            return patterns.matching(topic);
        }
    }

    private void offer(String name, String stream, MessageBatch batch, Consumer<? super DrainSubscription<?>> toWake) {
        TopicChannel<?> topic = topics.find(name);
        if (topic != null) {
            topic.offer(stream, batch, toWake);
        }
    }

    /**
     * Notifies the live subscribers that a publisher's last messages may be missing. Called on the event loop. The core
     * notifies replaying subscribers itself, because they may still have earlier messages to receive.
     */
    public void offer(Effect.TailLoss unheard, Consumer<? super DrainSubscription<?>> toWake) {
        unheard.route(subscribed.keySet(), this::matching, (name, stream, next) -> {
            TopicChannel<?> topic = subscribed.get(name);
            if (topic != null) {
                topic.offer(stream, MessageBatch.openEndedGap(unheard.publisher(), next), toWake);
            }
        });
    }

    public void bypassed(Effect.BackpressureBypassed bypass) {
        String name = StreamName.topic(bypass.stream());
        TopicChannel<?> topic =
                topics.find(StreamName.isPattern(bypass.stream()) ? StreamName.pattern(name, false) : name);
        if (topic != null) {
            topic.bypassed(bypass);
        }
    }

    Stream<DeliverySubscription<?>> subscriptions() {
        return subscribed.values().stream().flatMap(TopicChannel::subscriptions);
    }

    /** Returns the number of messages that subscribers have not consumed, summed over all of them. Thread-safe. */
    public long unconsumed() {
        return subscriptions()
                .mapToLong(subscription ->
                        subscription.waiting() + subscription.downstream().unsettled())
                .sum();
    }

    /** Completes all current and future subscriptions. */
    public void complete() {
        completed = true;
        topics.forEach((name, topic) -> topic.complete());
    }
}
