package dev.grapevine.spring.event;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Origin;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.event.EventCounts.Outcome;
import dev.grapevine.spring.support.Mocks;
import dev.grapevine.topic.AcknowledgeOptions;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A topic by which instances tell each other Spring's events. Listeners are called for one event after the other, on threads of their
 * own, from when the node is bound until it stops.
 *
 * <p>Events wait in the node's backlog, which is bounded. Listeners that take longer than {@link #LISTENER_TIMEOUT} go on, and the next event
 * does not wait for them; once they hold all threads each event is given up when it has waited as long.
 */
final class EventTopic implements SmartLifecycle, ApplicationListener<ContextClosedEvent> {

    /** Reads events. */
    @FunctionalInterface
    interface Reader {

        /**
         * Reads an event; what it throws means that this cannot be done.
         *
         * @return calls the listeners; null if nobody here knows events of this name
         */
        @Nullable Runnable read(EventFrame event, Origin publisher);
    }

    /** For an application that has nothing to do with such events: the topic is not even opened. */
    static final Reader UNUSED = (event, origin) -> null;

    /** How long an event may hold up the next one. */
    static final Duration LISTENER_TIMEOUT = Duration.ofSeconds(10);

    /** How long a shutdown waits for listeners, as the node does for other subscribers. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

    private static final AcknowledgeOptions ONE_BY_ONE = AcknowledgeOptions.DEFAULT
            .withMaxUnacknowledged(1)
            .withTimeout(LISTENER_TIMEOUT)
            .withRedelivery(Duration.ZERO, 1, Duration.ZERO);

    /** Listeners at work. */
    private record Call(Thread thread, CountDownLatch done) {}

    private final Grapevine grapevine;
    private final String name;
    private final Scheduler threads;
    private final boolean echo;
    private final Reader reader;
    private final EventCounts counts = new EventCounts();
    private final EventSender sender = new EventSender(counts);

    private final Disposable.Swap subscription = Disposables.swap();

    /** The events that listeners missed because the application is stopping. */
    private final AtomicLong abandoned = new AtomicLong();

    private volatile boolean running;
    private volatile @Nullable Topic<Bytes> topic;
    private volatile @Nullable Call latest;

    /**
     * A topic that is opened at the start.
     *
     * @param threads where listeners are called
     * @param echo whether this instance is told its own events
     */
    EventTopic(Grapevine grapevine, String name, Scheduler threads, boolean echo, Reader reader) {
        this.grapevine = grapevine;
        this.name = name;
        this.threads = threads;
        this.echo = echo;
        this.reader = reader;
    }

    /** Tells the others, without waiting; those that were here before, if the application is still about to start. */
    void send(EventFrame event) {
        sender.send(event);
    }

    /** Completes when the node has taken over all queued events, so that a stop right after a burst loses none. */
    Mono<Void> flush() {
        return Mono.defer(sender::flush);
    }

    /** Stops waiting for readiness, so that the node has the events before it leaves. */
    @Override
    public void onApplicationEvent(ContextClosedEvent closed) {
        sender.publishTo(topic);
    }

    String name() {
        return name;
    }

    EventCounts counts() {
        return counts;
    }

    /** Right behind the node's port: whoever joins later is heard from its first event on. */
    @Override
    public int getPhase() {
        return GrapevineLifecycle.TRANSPORT_PHASE + 1;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public void start() {
        if (reader == UNUSED || Mocks.isMock(grapevine)) {
            return;
        }

        Topic<Bytes> opened = grapevine.topic(name, Codecs.bytes());
        topic = opened;
        sender.publishTo(null);
        grapevine
                .ready()
                .onErrorComplete()
                .doFinally(end -> sender.publishTo(opened))
                .subscribe();
        subscription.update(Disposables.disposed());
        running = true;
        subscription.update(opened.with(SubscriberOptions.DEFAULT.withOwnMessages(echo))
                .acknowledgeable(ONE_BY_ONE)
                .doFinally(end -> reportAbandoned())
                .subscribe(this::next));
    }

    private void reportAbandoned() {
        long events = abandoned.getAndSet(0);
        if (events > 0) {
            counts.problem(
                    Outcome.LOST,
                    events,
                    "The application stopped before its listeners received " + events + " events on topic " + name,
                    null);
        }
    }

    /** Waits for the listeners at work, unless it is one of them that stops the application. */
    @Override
    public void stop() {
        running = false; // the subscription ends with the node, and counts the remaining events
        Call last = latest;
        if (last != null && last.thread != Thread.currentThread()) {
            try {
                last.done.await(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void next(Acknowledgeable<Bytes> item) {
        if (item.delivery() instanceof Gap<Bytes> gap) {
            missed(gap);
        } else if (!running) {
            abandoned.incrementAndGet();
            item.acknowledge();
        } else if (item.delivery() instanceof Message<Bytes> message) {

            try {
                threads.schedule(() -> call(item, message));
            } catch (RejectedExecutionException held) {
                item.reject(); // comes back as a gap
            }
        }
    }

    private void missed(Gap<Bytes> gap) {
        if (gap.reason() == Gap.Reason.GIVEN_UP) {
            counts.problem(
                    Outcome.LISTENER_STUCK,
                    gap.count(),
                    "Listeners of an event on topic " + gap.topic() + " have not returned within " + LISTENER_TIMEOUT,
                    null);
        } else if (gap.count() > 0) {
            String remedy = gap.reason() == Gap.Reason.OVERFLOW
                    ? "speed up the listeners, or raise grapevine.topics.backlog"
                    : "check the network, or raise grapevine.topics.retained";
            counts.problem(
                    Outcome.LOST,
                    gap.count(),
                    "Events were lost on topic " + gap.topic() + " (" + gap.reason() + "): " + remedy,
                    null);
        }
    }

    private void call(Acknowledgeable<Bytes> item, Message<Bytes> message) {
        Call call = new Call(Thread.currentThread(), new CountDownLatch(1));
        latest = call;
        Mono<Void> listeners = Mono.empty();
        try {
            if (isRunning()) {
                listeners = receive(message);
            } else {
                abandoned.incrementAndGet();
            }
        } finally {
            listeners
                    .doFinally(end -> {
                        call.done.countDown();
                        item.acknowledge();
                    })
                    .subscribe();
        }
    }

    /** Calls the listeners. The result completes when the publishers that they returned have terminated. */
    private Mono<Void> receive(Message<Bytes> message) {
        String name = "?";
        Runnable listeners;
        try {
            EventFrame event = EventFrame.decode(message.value());
            name = event.name();
            listeners = reader.read(event, message.publisher());
        } catch (Throwable thrown) {
            return failed(Outcome.UNREADABLE, "An event '" + name + "' cannot be read", thrown);
        }
        if (listeners == null) {
            counts.problem(Outcome.UNKNOWN, 1, "Nothing here knows events named '" + name + "'", null);
            return Mono.empty();
        }
        String event = name;
        return ListenerResults.await(listeners)
                .doOnSuccess(done -> counts.add(Outcome.RECEIVED))
                .onErrorResume(thrown ->
                        failed(Outcome.LISTENER_FAILED, "An event '" + event + "' made a listener fail", thrown));
    }

    private Mono<Void> failed(Outcome outcome, String what, Throwable thrown) {
        if (thrown instanceof OutOfMemoryError memory) { // says nothing of the event
            throw memory;
        }
        if (isRunning()) { // else a listener has stopped the application, and whatever comes behind it fails
            counts.problem(outcome, 1, what, thrown);
        }
        return Mono.empty();
    }
}
