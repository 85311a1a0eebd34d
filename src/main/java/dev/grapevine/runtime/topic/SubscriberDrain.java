package dev.grapevine.runtime.topic;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks the subscribers that have unconsumed messages when a node begins to stop. Each is awaited until it has consumed
 * that many, so later messages do not prolong the drain, or until it stalls. Confined to the event loop.
 */
@NullMarked
public final class SubscriberDrain {

    private static final long STALL_NANOS = Duration.ofSeconds(2).toNanos();

    private final List<Progress> pending = new ArrayList<>();
    private long checkedAt;

    public SubscriberDrain(TopicViews topics, long now) {
        checkedAt = now;
        topics.subscriptions().filter(DeliverySubscription::isBusy).forEach(busy -> pending.add(new Progress(busy)));
    }

    /** Returns whether no subscriber is awaited any more. */
    public boolean isDone(long now) {
        long elapsed = now - checkedAt;
        checkedAt = now;
        pending.removeIf(subscriber -> subscriber.isDone(elapsed));
        return pending.isEmpty();
    }

    private static final class Progress {
        private final DeliverySubscription<?> subscription;
        private final long target;
        private long taken;
        private long stalledNanos;

        Progress(DeliverySubscription<?> subscription) {
            this.subscription = subscription;
            this.taken = subscription.taken();
            this.target = taken + subscription.waiting();
        }

        boolean isDone(long elapsed) {
            long before = taken;
            taken = subscription.taken();
            if (taken != before) {
                stalledNanos = 0;
            } else if (!subscription.downstream().isHandling()) {
                stalledNanos += elapsed;
            }
            long unfinished = (subscription.isDraining() ? 1L : 0L)
                    + subscription.downstream().unsettled();
            return !subscription.isBusy() || taken - unfinished >= target || stalledNanos >= STALL_NANOS;
        }
    }
}
