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

/** The topics that have a subscriber here, or to which somebody refers. Others cost nothing. */
public final class TopicViews {

    private final WeakValueCache<TopicChannel<?>> topics = new WeakValueCache<>();

    /** Refers to those that have subscribers, one a name. */
    private final Set<TopicChannel<?>> subscribed =
            new ConcurrentSkipListSet<>(Comparator.comparing(TopicChannel::name));

    private volatile boolean completed;

    /**
     * The topic of a name. From any thread.
     *
     * @param name the name
     * @param opening makes it, if nobody uses it; is given those that have subscribers, for it to be one of them while it has
     */
    public TopicChannel<?> of(String name, Function<Set<TopicChannel<?>>, TopicChannel<?>> factory) {
        TopicChannel<?> topic = topics.of(name, () -> factory.apply(subscribed));
        if (completed) {
            topic.complete();
        }
        return topic;
    }

    /** Hands a run of a stream to the subscribers of its topic; on the node's thread. */
    public void offer(String stream, MessageBatch batch, Consumer<? super DrainSubscription<?>> toWake) {
        TopicChannel<?> topic = topics.find(StreamName.topic(stream));
        if (topic != null) {
            topic.offer(stream, batch, toWake);
        }
    }

    /** Tells all subscribers that a publisher may have said more; on the node's thread. */
    public void offer(Effect.Unheard unheard, Consumer<? super DrainSubscription<?>> toWake) {
        subscribed.forEach(topic -> topic.offer(unheard, toWake));
    }

    public void bypassed(Effect.BackpressureBypassed bypass) {
        TopicChannel<?> topic = topics.find(StreamName.topic(bypass.stream()));
        if (topic != null) {
            topic.bypassed(bypass);
        }
    }

    /** No more will come. */
    public void complete() {
        completed = true;
        topics.forEach((name, topic) -> topic.complete());
    }
}
