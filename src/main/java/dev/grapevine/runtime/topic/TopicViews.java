package dev.grapevine.runtime.topic;

import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.runtime.support.WeakValueCache;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import java.util.function.Function;

/** The registry of a node's topics. A topic is kept only while it has a local subscriber or is referenced. */
public final class TopicViews {

    private final WeakValueCache<TopicChannel<?>> topics = new WeakValueCache<>();

    /** Strong references to the topics that have subscribers, one per name. */
    private final Set<TopicChannel<?>> subscribed =
            new ConcurrentSkipListSet<>(Comparator.comparing(TopicChannel::name));

    private volatile boolean completed;

    /**
     * Returns the topic with the given name. Thread-safe.
     *
     * @param name the name
     * @param factory creates the topic if it is not in use; receives the set to which the topic adds itself while it
     *     has subscribers
     */
    public TopicChannel<?> of(String name, Function<Set<TopicChannel<?>>, TopicChannel<?>> factory) {
        TopicChannel<?> topic = topics.of(name, () -> factory.apply(subscribed));
        if (completed) {
            topic.complete();
        }
        return topic;
    }

    /** Passes a stream's batch to the subscribers of its topic. Called on the event loop. */
    public void offer(String stream, MessageBatch batch, Consumer<? super DrainSubscription<?>> toWake) {
        TopicChannel<?> topic = topics.find(StreamName.topic(stream));
        if (topic != null) {
            topic.offer(stream, batch, toWake);
        }
    }

    /** Notifies all subscribers that a publisher's last messages may be missing. Called on the event loop. */
    public void offer(Effect.TailLoss unheard, Consumer<? super DrainSubscription<?>> toWake) {
        subscribed.forEach(topic -> topic.offer(unheard, toWake));
    }

    public void bypassed(Effect.BackpressureBypassed bypass) {
        TopicChannel<?> topic = topics.find(StreamName.topic(bypass.stream()));
        if (topic != null) {
            topic.bypassed(bypass);
        }
    }

    /** Completes all current and future subscriptions. */
    public void complete() {
        completed = true;
        topics.forEach((name, topic) -> topic.complete());
    }
}
