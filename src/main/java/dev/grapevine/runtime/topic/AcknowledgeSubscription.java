package dev.grapevine.runtime.topic;

import dev.grapevine.internal.Durations;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.runtime.support.FeedbackDetector;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.SubscriberOptions;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.Context;

/**
 * A topic subscription with acknowledgement and redelivery. It holds a message from the time it requests it upstream
 * until the message is acknowledged or given up. It holds at most {@code maxUnacknowledged} messages and
 * {@link #MAX_LARGE_BYTES} of large ones. Further messages wait in the upstream subscription's buffer, subject to its
 * overflow strategy.
 *
 * <p>Rejected messages are ordered by due time and in-flight messages by delivery time, so only the head of each queue
 * needs checking. Deadlines are checked on the node's tick and before every delivery.
 *
 * @param <T> the type of the values
 */
final class AcknowledgeSubscription<T> extends DrainSubscription<Acknowledgeable<T>> {

    /** The same limit as the buffer's, so that any large message fits while no other is held. */
    static final long MAX_LARGE_BYTES = DeliveryBuffer.MAX_LARGE_BYTES;

    /** A delivery that has not been emitted yet, with its size if it is a large message. */
    private record Arrived<T>(Delivery<T> delivery, int largeBytes) {}

    private final SubscriberOptions options;
    private final long timeout;
    private final RetryBackoff backoff;
    private final long retention;
    private final LongSupplier nanos;
    private final LongConsumer onGivenUp;
    private final BooleanSupplier ending;
    private final AcknowledgeTimeouts timeouts;
    private final @Nullable TopicChannel<?> pacedTopic;
    private final Upstream upstream = new Upstream();

    // Guards the mutable state below.
    private final Object lock = new Object();
    private final ArrayDeque<Arrived<T>> arrived = new ArrayDeque<>();

    /**
     * Gaps for messages that were given up. Emitted before new arrivals and in sequence order, which may differ from
     * the order in which they were given up.
     */
    private final Queue<Gap<T>> lost = new PriorityQueue<>(Comparator.comparingLong(Gap::from));

    private final Set<Attempt> inFlight = new LinkedHashSet<>();
    private final Queue<Attempt> rejected = new PriorityQueue<>(Attempt::compareTo);

    private boolean isWatched;
    private long rejections;
    private long outstanding;
    private long largeBytes;
    private volatile @Nullable Throwable failure;

    /**
     * Creates a subscription, which {@link #begin(Flux)} starts.
     *
     * @param onGivenUp receives the number of messages that are given up
     * @param ending whether the topic is completing, which the upstream subscription may not have signalled yet
     */
    AcknowledgeSubscription(
            CoreSubscriber<? super Acknowledgeable<T>> actual,
            SubscriberOptions subscriberOptions,
            @Nullable TopicChannel<?> pacedTopic,
            Scheduler delivery,
            AcknowledgeTimeouts timeouts,
            LongConsumer onGivenUp,
            BooleanSupplier ending) {
        super(actual, delivery);
        this.timeouts = timeouts;
        this.nanos = timeouts.nanos();
        this.options = subscriberOptions;
        this.timeout = Durations.toNanos(options.timeout(), Long.MAX_VALUE);
        // Capped at half the range of a long, so that the time differences computed from them cannot overflow.
        this.backoff = new RetryBackoff(
                Durations.toNanos(options.minBackoff(), Long.MAX_VALUE / 2),
                Durations.toNanos(options.maxBackoff(), Long.MAX_VALUE / 2),
                nanos.getAsLong());
        this.retention = Durations.toNanos(options.maxRetryTime(), Long.MAX_VALUE);
        this.onGivenUp = onGivenUp;
        this.ending = ending;
        this.pacedTopic = pacedTopic;
    }

    @Override
    public @Nullable TopicChannel<?> pacedTopic() {
        return pacedTopic;
    }

    /** Returns this subscription as the upstream one sees it. */
    Downstream downstream() {
        return upstream;
    }

    void begin(Flux<Delivery<T>> deliveries) {
        deliveries.subscribe(upstream);
        begin();
    }

    /** Checks the deadlines. Called on the event loop. */
    void tick() {
        boolean due;
        synchronized (lock) {
            long now = nanos.getAsLong();
            rejectOverdue(now);
            giveUpIfEnding();
            Attempt first = rejected.peek();
            due = (first != null && first.isDue(now)) || !lost.isEmpty() || !arrived.isEmpty();
            watch(held() > 0);
        }
        if (due) {
            wake();
        }
    }

    /** Starts or stops the ticks. Requires the lock. */
    private void watch(boolean isNeeded) {
        if (isNeeded != isWatched) {
            isWatched = isNeeded;
            timeouts.watch(this, isNeeded);
        }
    }

    private int held() {
        return arrived.size() + lost.size() + inFlight.size() + rejected.size();
    }

    /** Fails the subscription once the queued deliveries are emitted. */
    void fail(Throwable error) {
        failure = error;
        wake();
    }

    @Override
    protected long emit(long max) {
        Acknowledgeable<T> next;
        synchronized (lock) {
            next = take(nanos.getAsLong());
        }
        replenish();
        if (next == null) {
            return 0;
        }
        if (next.delivery() instanceof Gap<T> gap && gap.reason() == Gap.Reason.GIVEN_UP) {
            onGivenUp.accept(gap.count());
        }
        next(next);
        return 1;
    }

    private @Nullable Acknowledgeable<T> take(long now) {
        rejectOverdue(now);
        giveUpIfEnding();
        Attempt retry = rejected.peek();
        if (retry != null && retry.isDue(now)) {
            rejected.remove();
            return markInFlight(new Attempt(retry.message, retry.largeBytes, retry.number + 1, retry.first, now));
        }
        Gap<T> gap = lost.poll();
        if (gap != null) {
            return new AcknowledgeableGap<>(gap);
        }
        Arrived<T> fresh = arrived.poll();
        if (fresh == null) {
            return null;
        }
        return fresh.delivery() instanceof Message<T> message
                ? markInFlight(new Attempt(message, fresh.largeBytes(), 1, now, now))
                : new AcknowledgeableGap<>(fresh.delivery());
    }

    private Attempt markInFlight(Attempt attempt) {
        inFlight.add(attempt);
        return attempt;
    }

    private void rejectOverdue(long now) {
        while (!inFlight.isEmpty()) {
            Attempt first = inFlight.iterator().next();
            if (now - first.deliveredAt < timeout) {
                return;
            }
            inFlight.remove(first);
            retryOrGiveUp(first, now);
        }
    }

    /** Schedules a redelivery, or gives the message up and queues a gap for it. */
    private void retryOrGiveUp(Attempt attempt, long now) {
        long due = now + backoff.after(attempt.number);
        if (attempt.number >= options.maxAttempts() || due - attempt.first > retention) {
            giveUp(attempt);
        } else {
            attempt.due = due;
            attempt.rejectionOrder = rejections++;
            rejected.add(attempt);
        }
    }

    /** Gives up pending redeliveries, which would never become due because a stopped node does not tick. */
    private void giveUpIfEnding() {
        while (ending.getAsBoolean() && !rejected.isEmpty()) {
            giveUp(rejected.remove());
        }
    }

    private void giveUp(Attempt attempt) {
        largeBytes -= attempt.largeBytes;
        lost.add(givenUpGap(attempt.message));
    }

    private static <T> Gap<T> givenUpGap(Message<T> lost) {
        return new Gap<>(
                lost.topic(), lost.publisher(), lost.priority(), lost.sequence(), lost.sequence(), Gap.Reason.GIVEN_UP);
    }

    private enum Outcome {
        ACKNOWLEDGED,
        REJECTED,
        GIVEN_UP
    }

    private boolean settle(Attempt attempt, Outcome outcome) {
        boolean inTime;
        synchronized (lock) {
            inTime = inFlight.remove(attempt);
            if (inTime) {
                switch (outcome) {
                    case ACKNOWLEDGED -> largeBytes -= attempt.largeBytes;
                    case REJECTED -> retryOrGiveUp(attempt, nanos.getAsLong());
                    case GIVEN_UP -> giveUp(attempt);
                }
            }
        }
        if (inTime) {
            replenish();
            wake();
        }
        return inTime;
    }

    private void replenish() {
        long more;
        synchronized (lock) {
            more = options.maxUnacknowledged() - outstanding - held();
            outstanding += Math.max(0, more);
        }
        if (more > 0) {
            upstream.request(more);
        }
    }

    @Override
    protected boolean isEnding() {
        return ending.getAsBoolean();
    }

    @Override
    protected boolean isEmpty() {
        synchronized (lock) {
            return lost.isEmpty() && arrived.isEmpty();
        }
    }

    @Override
    protected void clear() {
        synchronized (lock) {
            arrived.clear();
            lost.clear();
            inFlight.clear();
            rejected.clear();
            largeBytes = 0;
            watch(false);
        }
    }

    @Override
    protected void onCancel() {
        upstream.cancel();
        clear();
        timeouts.remove(this);
    }

    @Override
    protected @Nullable Throwable failure() {
        return failure;
    }

    /** Subscribes to the upstream subscription, which owns the buffer and signals on delivery threads. */
    private final class Upstream extends BaseSubscriber<Delivery<T>> implements Downstream {

        /** The size of the next message if it is large. Set on the thread that then emits that message. */
        private int nextLargeBytes;

        @Override
        public long remainingLargeBytes() {
            synchronized (lock) {
                return MAX_LARGE_BYTES - largeBytes;
            }
        }

        @Override
        public void taken(int bytes) {
            nextLargeBytes = bytes;
        }

        @Override
        public int unsettled() {
            synchronized (lock) {
                return held();
            }
        }

        @Override
        public boolean isWorking() {
            synchronized (lock) {
                return !inFlight.isEmpty() || (!rejected.isEmpty() && hasDemand());
            }
        }

        @Override
        public Context currentContext() {
            return actual().currentContext();
        }

        @Override
        protected void hookOnSubscribe(Subscription subscription) {
            replenish();
        }

        @Override
        protected void hookOnNext(Delivery<T> delivery) {
            synchronized (lock) {
                outstanding--;
                arrived.add(new Arrived<>(delivery, nextLargeBytes));
                largeBytes += nextLargeBytes;
                nextLargeBytes = 0;
                watch(true);
            }
            wakeHere();
        }

        @Override
        protected void hookOnError(Throwable error) {
            failure = error;
            wakeHere();
        }

        @Override
        protected void hookOnComplete() {
            completeHere();
        }
    }

    /** One delivery attempt of a message. */
    private final class Attempt implements Acknowledgeable<T>, FeedbackDetector.Source {

        private final Message<T> message;
        private final int largeBytes;
        private final int number;
        private final long first;
        private final long deliveredAt;
        private long due;
        private long rejectionOrder;

        Attempt(Message<T> message, int largeBytes, int number, long first, long deliveredAt) {
            this.message = message;
            this.largeBytes = largeBytes;
            this.number = number;
            this.first = first;
            this.deliveredAt = deliveredAt;
        }

        /** Orders by due time. Compares the difference, because the clock may wrap around. */
        int compareTo(Attempt other) {
            return due != other.due ? Long.signum(due - other.due) : Long.compare(rejectionOrder, other.rejectionOrder);
        }

        boolean isDue(long now) {
            return now - due >= 0;
        }

        @Override
        public Delivery<T> delivery() {
            return message;
        }

        @Override
        public @Nullable TopicChannel<?> pacedTopic() {
            return pacedTopic;
        }

        @Override
        public int attempt() {
            return number;
        }

        @Override
        public boolean acknowledge() {
            return settle(this, Outcome.ACKNOWLEDGED);
        }

        @Override
        public boolean reject() {
            return settle(this, Outcome.REJECTED);
        }

        @Override
        public boolean giveUp() {
            return settle(this, Outcome.GIVEN_UP);
        }

        @Override
        public String toString() {
            return message + ", attempt " + number;
        }
    }
}
