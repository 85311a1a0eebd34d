package dev.grapevine.runtime.topic;

import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.runtime.support.FeedbackDetector;
import dev.grapevine.topic.AcknowledgeOptions;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.SubscriberOptions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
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
 * One subscriber of a topic that acknowledges. A message stays here from when it is asked for until it is acknowledged or
 * given up, and there are never more of these than the subscriber chose, nor of large ones more than
 * {@link #MAX_LARGE_BYTES}; further ones wait in the buffer of the subscription below, with its overflow strategy.
 *
 * <p>What is rejected waits in the order in which it is due, what is not answered in the order in which it was given, so the
 * first of each is the one that is due first. Deadlines are looked at on the node's tick and whenever something is given.
 *
 * @param <T> type of the values
 */
final class AcknowledgeSubscription<T> extends DrainSubscription<Acknowledgeable<T>> {

    /** As many bytes of large messages as may wait in the buffer: so there is room for any if there is no other. */
    static final long MAX_LARGE_BYTES = DeliveryBuffer.MAX_LARGE_BYTES;

    /** What arrived and has not been given yet, and how long it is if it is a large message. */
    private record Arrived<T>(Delivery<T> delivery, int largeBytes) {}

    private final AcknowledgeOptions options;
    private final long timeout;
    private final RetryBackoff backoff;
    private final long retention;
    private final LongSupplier nanos;
    private final LongConsumer onGivenUp;
    private final BooleanSupplier ending;
    private final Consumer<AcknowledgeSubscription<T>> onTerminate;
    private final @Nullable TopicChannel<?> pacedTopic;
    private final Upstream upstream = new Upstream();

    // Guarded by itself, as is all below.
    private final Object lock = new Object();
    private final ArrayDeque<Arrived<T>> arrived = new ArrayDeque<>();

    /** Told before all that arrived later, in the order of their sequences, which they need not be given up in. */
    private final Queue<Gap<T>> lost = new PriorityQueue<>(Comparator.comparingLong(Gap::from));

    private final Set<Attempt> inFlight = new LinkedHashSet<>();
    private final Queue<Attempt> rejected = new PriorityQueue<>(Attempt::compareTo);

    private long rejections;
    private long outstanding;
    private long largeBytes;
    private volatile @Nullable Throwable failure;

    /**
     * A subscription that is not served yet, see {@link #begin(Flux)}.
     *
     * @param givenUp told how many messages are given up
     * @param ending whether the topic ends, which the subscription below may not have told yet
     * @param over told when it is over
     */
    AcknowledgeSubscription(
            CoreSubscriber<? super Acknowledgeable<T>> actual,
            SubscriberOptions subscriberOptions,
            @Nullable TopicChannel<?> pacedTopic,
            Scheduler delivery,
            LongSupplier nanos,
            LongConsumer onGivenUp,
            BooleanSupplier ending,
            Consumer<AcknowledgeSubscription<T>> onTerminate) {
        super(actual, delivery);
        this.options = subscriberOptions.acknowledge();
        this.timeout = nanos(options.timeout());
        // Half of what there is: the time until then, and how long it has been by then, are differences that must not
        // overflow.
        this.backoff = new RetryBackoff(
                Math.min(nanos(options.redeliveryDelay()), Long.MAX_VALUE / 2),
                Math.min(nanos(subscriberOptions.maxRedeliveryDelay()), Long.MAX_VALUE / 2),
                nanos.getAsLong());
        this.retention = nanos(options.retention());
        this.nanos = nanos;
        this.onGivenUp = onGivenUp;
        this.ending = ending;
        this.onTerminate = onTerminate;
        this.pacedTopic = pacedTopic;
    }

    @Override
    public @Nullable TopicChannel<?> pacedTopic() {
        return pacedTopic;
    }

    /** As many as there can be if it is longer, which no node lives to see. */
    private static long nanos(Duration time) {
        return time.compareTo(Duration.ofNanos(Long.MAX_VALUE)) < 0 ? time.toNanos() : Long.MAX_VALUE;
    }

    /** What the subscription below has to keep to. */
    LargeMessageQuota largeQuota() {
        return upstream;
    }

    void begin(Flux<Delivery<T>> deliveries) {
        deliveries.subscribe(upstream);
        begin();
    }

    /** Time has passed; on the node's thread. */
    void tick() {
        boolean due;
        synchronized (lock) {
            long now = nanos.getAsLong();
            rejectOverdue(now);
            giveUpIfEnding();
            Attempt first = rejected.peek();
            due = (first != null && first.isDue(now)) || !lost.isEmpty() || !arrived.isEmpty();
        }
        if (due) {
            wake();
        }
    }

    /** It cannot go on: it ends once what waits is given. */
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

    /** Puts a message back, or gives it up, which is told in its place among those that wait. */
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

    /** Time does not pass on a node that has stopped, so nothing would be given again. */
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

    private boolean settle(Attempt attempt, boolean acknowledged) {
        boolean inTime;
        synchronized (lock) {
            inTime = inFlight.remove(attempt);
            if (inTime && acknowledged) {
                largeBytes -= attempt.largeBytes;
            } else if (inTime) {
                retryOrGiveUp(attempt, nanos.getAsLong());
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
            int held = arrived.size() + lost.size() + inFlight.size() + rejected.size();
            more = options.maxUnacknowledged() - outstanding - held;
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
        }
    }

    @Override
    protected void onCancel() {
        upstream.cancel();
        clear();
        onTerminate.accept(this);
    }

    @Override
    protected @Nullable Throwable failure() {
        return failure;
    }

    /** The subscription below, which has the buffer and signals on delivery threads. */
    private final class Upstream extends BaseSubscriber<Delivery<T>> implements LargeMessageQuota {

        /** Of the message that comes next, on the thread on which that comes. */
        private int nextLargeBytes;

        @Override
        public long remaining() {
            synchronized (lock) {
                return MAX_LARGE_BYTES - largeBytes;
            }
        }

        @Override
        public void taken(int bytes) {
            nextLargeBytes = bytes;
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

    /** A message as it is given once. */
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

        /** Which is due first: by their difference, as the clock may overflow in between. */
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
            return settle(this, true);
        }

        @Override
        public boolean reject() {
            return settle(this, false);
        }

        @Override
        public String toString() {
            return message + ", attempt " + number;
        }
    }
}
