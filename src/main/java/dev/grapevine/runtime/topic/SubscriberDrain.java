package dev.grapevine.runtime.topic;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when the topic subscribers of a node that has left have consumed their backlog. Confined to the event loop.
 *
 * <p>Those that acknowledge or apply backpressure take no later messages from other members, so they become idle
 * together. The others, such as those of cache evictions, must keep receiving, and are awaited until each has been idle
 * once. A subscriber may feed another, so the drain proceeds in rounds.
 */
@NullMarked
public final class SubscriberDrain {

    private static final long STALL_NANOS = Duration.ofSeconds(2).toNanos();

    private final TopicViews topics;
    private final List<Progress> round = new ArrayList<>();
    private final Set<DeliverySubscription<?>> finished = new HashSet<>();
    private long checkedAt;

    /** Whether the round had a real backlog. Otherwise steady traffic would start round after round. */
    private boolean isLongRound = true;

    public SubscriberDrain(TopicViews topics, long now) {
        this.topics = topics;
        this.checkedAt = now;
        topics.subscriptions().filter(DeliverySubscription::isConsumer).forEach(DeliverySubscription::endIntake);
    }

    /** Returns whether a stop has to drain any subscriber, now or after further messages. */
    public static boolean isNeeded(TopicViews topics) {
        return topics.subscriptions().anyMatch(subscription -> subscription.isConsumer() || subscription.isBusy());
    }

    /** Returns whether no subscriber is awaited any more. */
    public boolean isDone(long now) {
        long elapsed = now - checkedAt;
        checkedAt = now;
        round.removeIf(subscriber -> subscriber.isDone(elapsed));
        if (round.isEmpty()) {
            topics.subscriptions()
                    .filter(subscription -> isLongRound || subscription.isConsumer())
                    .filter(subscription -> !finished.contains(subscription) && subscription.isBusy())
                    .forEach(subscription -> round.add(new Progress(subscription)));
            isLongRound = false;
        } else {
            isLongRound = true;
        }
        return round.isEmpty();
    }

    private final class Progress {
        private final DeliverySubscription<?> subscription;
        private long taken;
        private long stalledNanos;

        Progress(DeliverySubscription<?> subscription) {
            this.subscription = subscription;
            this.taken = subscription.taken();
        }

        boolean isDone(long elapsed) {
            long before = taken;
            taken = subscription.taken();
            stalledNanos = taken != before || subscription.downstream().isWorking() ? 0 : stalledNanos + elapsed;
            boolean isStalled = stalledNanos >= STALL_NANOS;
            if (isStalled || !subscription.isConsumer()) {
                finished.add(subscription);
            }
            return isStalled || !subscription.isBusy();
        }
    }
}
