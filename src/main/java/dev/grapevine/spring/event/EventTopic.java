package dev.grapevine.spring.event;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.CodecException;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.observe.TraceSpan;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.runtime.support.DecodingErrors;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.event.EventCounts.Outcome;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * A topic that carries Spring events between instances. Listeners are called for one event at a time, on dedicated
 * threads, from when the node is ready until it stops. They are called after the evictions that preceded the event.
 *
 * <p>Events wait in the node's bounded backlog. Listeners that exceed {@link #LISTENER_TIMEOUT} keep running, but the
 * next event does not wait for them. Once they occupy all threads, each event is dropped after the same timeout.
 */
final class EventTopic implements SmartLifecycle, ApplicationListener<ContextClosedEvent> {

    /** Deserializes events. */
    @FunctionalInterface
    interface Reader {

        /**
         * Deserializes an event, or throws if it is unreadable.
         *
         * @return an action that calls the listeners, or null if the event's name is unknown
         */
        @Nullable Runnable read(EventFrame event, Origin publisher);
    }

    /** The reader of an application that uses no such events. The topic is then never opened. */
    static final Reader UNUSED = (event, origin) -> null;

    /** The maximum time for which an event may delay the next one. */
    static final Duration LISTENER_TIMEOUT = Duration.ofSeconds(10);

    private static final SubscriberOptions ONE_BY_ONE =
            SubscriberOptions.defaults().withTimeout(LISTENER_TIMEOUT).withMaxAttempts(1);

    private enum State {
        RUNNING,
        DRAINING,
        STOPPED
    }

    /** A listener invocation in progress. */
    private record Call(Thread thread, Acknowledgeable<?> item) {}

    private final Grapevine grapevine;
    private final String name;
    private final Scheduler threads;
    private final boolean echo;
    private final Reader reader;
    private final GrapevineTracing tracing;
    private final SharedCaches caches;
    private final EventCounts counts = new EventCounts();
    private final EventSender sender;

    private final Disposable.Swap subscription = Disposables.swap();

    /** The events that listeners missed because the application is stopping. */
    private final AtomicLong abandoned = new AtomicLong();

    private final AtomicReference<@Nullable Call> current = new AtomicReference<>();

    private volatile State state = State.STOPPED;
    private volatile @Nullable Topic<Bytes> topic;

    /**
     * Creates a topic that is opened in {@link #start}.
     *
     * @param threads the scheduler on which listeners are called
     * @param echo whether this instance receives its own events
     */
    EventTopic(
            ManagedNode node,
            String name,
            Scheduler threads,
            boolean echo,
            Reader reader,
            GrapevineTracing tracing,
            SharedCaches caches) {
        this.grapevine = node.grapevine();
        this.name = name;
        this.threads = threads;
        this.echo = echo;
        this.reader = node.isMock() ? UNUSED : reader;
        this.tracing = tracing;
        this.caches = caches;
        this.sender = new EventSender(counts, caches);
    }

    /** Sends an event without blocking. Events sent during startup are queued until the node is ready. */
    void send(EventFrame event) {
        send(event, currentTrace());
    }

    /** Sends an event within a trace that was captured earlier. */
    void send(EventFrame event, ContextView trace) {
        sender.send(event, trace);
    }

    ContextView currentTrace() {
        return tracing.capture(Context.empty());
    }

    /** Completes when the node has accepted all queued events, so that a stop right after a burst loses none. */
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

    /** Starts right after the node binds, so that no event of a member that joins later is missed. */
    @Override
    public int getPhase() {
        return GrapevineLifecycle.TRANSPORT_PHASE + 1;
    }

    @Override
    public boolean isRunning() {
        return state == State.RUNNING;
    }

    private boolean callsListeners() {
        return state != State.STOPPED && grapevine.currentState() != JoinState.STOPPED;
    }

    @Override
    public void start() {
        if (reader == UNUSED) {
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
        state = State.RUNNING;
        subscription.update(opened.envelopes()
                .with(ONE_BY_ONE.withOwnMessages(echo))
                .acknowledgeable()
                .doFinally(end -> reportAbandoned())
                .subscribeWith(new Receiver()));
    }

    /** Leaves the events in the node's backlog until it is ready, because listeners may read its maps. */
    private final class Receiver extends BaseSubscriber<Acknowledgeable<Envelope<Bytes>>> {

        @Override
        protected void hookOnSubscribe(Subscription upstream) {
            grapevine
                    .ready()
                    .onErrorComplete()
                    .doFinally(end -> requestUnbounded())
                    .subscribe();
        }

        @Override
        protected void hookOnNext(Acknowledgeable<Envelope<Bytes>> item) {
            next(item);
        }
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

    /** Leaves the waiting events to the node's drain. If that cannot deliver them, they are only counted. */
    @Override
    public void stop() {
        Call call = current.get();
        if (call != null && call.thread.equals(Thread.currentThread())) { // the listener is closing the context
            state = State.STOPPED;
            call.item.acknowledge(); // or the drain would wait for it
        } else {
            // The node of a child or paused context lives on, and drains nothing.
            state = grapevine.currentState() == JoinState.LEFT ? State.DRAINING : State.STOPPED;
        }
    }

    private void next(Acknowledgeable<Envelope<Bytes>> item) {
        if (item.delivery() instanceof Gap<?> gap) {
            missed(gap);
        } else if (!callsListeners()) {
            abandoned.incrementAndGet();
            item.acknowledge();
        } else if (item.delivery() instanceof Message<Envelope<Bytes>> message) {
            Mono.fromSupplier(() -> EventFrame.decode(message.value().value()))
                    .delayUntil(event -> caches.awaitEvictions(event.evictions()))
                    .subscribe(event -> schedule(item, message, event), failure -> malformed(item, failure));
        }
    }

    private void malformed(Acknowledgeable<?> item, Throwable failure) {
        counts.problem(Outcome.UNREADABLE, 1, "An event's header cannot be read", failure);
        item.acknowledge();
    }

    private void schedule(Acknowledgeable<?> item, Message<Envelope<Bytes>> message, EventFrame event) {
        try {
            threads.schedule(() -> call(item, message, event));
        } catch (RejectedExecutionException held) {
            item.reject(); // comes back as a gap
        }
    }

    private void missed(Gap<?> gap) {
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
        } else {
            counts.problem(
                    Outcome.LOST,
                    0,
                    "The last events of a member that is gone may be missing on topic " + gap.topic(),
                    null);
        }
    }

    private void call(Acknowledgeable<?> item, Message<Envelope<Bytes>> message, EventFrame event) {
        Call call = new Call(Thread.currentThread(), item);
        current.set(call);
        Mono<Void> listeners = Mono.empty();
        try {
            if (callsListeners()) {
                TraceSpan span = tracing.startProcess(message);
                listeners = span.endWith(receive(event, message.publisher(), span));
            } else {
                abandoned.incrementAndGet();
            }
        } finally {
            current.compareAndSet(call, null);
            listeners.doFinally(end -> item.acknowledge()).subscribe();
        }
    }

    /** Calls the listeners. The result completes when the publishers that they returned have terminated. */
    private Mono<Void> receive(EventFrame event, Origin publisher, TraceSpan span) {
        String name = event.name();
        Runnable listeners;
        try {
            listeners = reader.read(event, publisher);
        } catch (Throwable thrown) {
            DecodingErrors.throwIfOutOfMemory(thrown);
            CodecException failure = CodecException.redact(thrown);
            span.fail(failure);
            return failed(Outcome.UNREADABLE, "An event '" + name + "' cannot be read", failure);
        }
        if (listeners == null) {
            counts.problem(Outcome.UNKNOWN, 1, "Ignored an event of unknown type '" + name + "'", null);
            return Mono.empty();
        }
        return ListenerResults.await(listeners, span)
                .doOnError(span::fail)
                .doOnSuccess(done -> counts.add(Outcome.RECEIVED))
                .onErrorResume(
                        thrown -> failed(Outcome.LISTENER_FAILED, "A listener failed on event '" + name + "'", thrown));
    }

    private Mono<Void> failed(Outcome outcome, String what, Throwable thrown) {
        if (thrown instanceof OutOfMemoryError memory) { // not specific to this event
            throw memory;
        }
        if (callsListeners()) { // otherwise a listener has stopped the application, and later failures are expected
            counts.problem(outcome, 1, what, thrown);
        }
        return Mono.empty();
    }
}
