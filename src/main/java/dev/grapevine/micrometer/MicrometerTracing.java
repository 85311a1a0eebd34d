package dev.grapevine.micrometer;

import dev.grapevine.header.Headers;
import dev.grapevine.observe.Destination;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.observe.TraceSpan;
import io.micrometer.observation.NullObservation;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationConvention;
import io.micrometer.observation.ObservationRegistry;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.annotation.Scope;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Traces messages, requests and jobs as the Micrometer observations {@code grapevine.publish} and
 * {@code grapevine.process}.
 *
 * <pre>{@code
 * Grapevine.builder("shop").tracing(new MicrometerTracing(observationRegistry)).build();
 * }</pre>
 *
 * <p>The registry needs the propagating sender and receiver handlers of Micrometer Tracing. A failure of an observation
 * handler is logged and does not affect the message. This class is thread-safe. See {@code docs/operations/tracing.md}.
 *
 * <p><b>Spans.</b> A span is named after its operation and destination:
 *
 * <ul>
 *   <li>{@code publish orders} ends when the node has accepted the message. Shared Spring events have the destination
 *       {@code spring.events}, and bus events have the destination of the bus.
 *   <li>{@code request prices} covers {@code request}, {@code stream} or {@code requestAll}, and ends with the last
 *       reply.
 *   <li>{@code send mails} ends when the cluster has accepted a job of {@code enqueue}, or when a job of {@code send}
 *       is done or given up.
 *   <li>{@code create orders} marks each element of {@code publishAll}, {@code enqueueAll} or {@code sendAll}, and ends
 *       immediately.
 *   <li>{@code process orders} is a child of the sender's span. It covers one attempt of a handler, responder or
 *       worker, or all listeners of an event.
 *   <li>{@code task report} covers a run of a {@code GrapevineScheduled} method. The Spring integration creates it.
 * </ul>
 *
 * <p>A failure ends a span with its error. A handler that times out has the outcome {@code cancelled}, and the caller
 * of the request or job records an error. The warning that a message or job is given up is logged outside the trace. An
 * enqueued job is stored with its trace, which survives delays, commits and the sender's death.
 * {@link PublishConvention} lists the keys. The timers of the observations include unsampled operations.
 *
 * <p><b>The parent.</b> The sender's parent is the observation in the subscriber's Reactor context, or else the current
 * observation of the subscribing thread. A Spring event keeps the observation that was current at {@code publishEvent},
 * even if it is sent later. WebFlux keeps its observation only in the context. If a controller calls
 * {@code publishEvent} or {@code subscribe()}, set {@code spring.reactor.context-propagation=auto}.
 *
 * <p><b>In a handler.</b> The observation is always in the Reactor context, under {@code micrometer.observation}. While
 * the handler is called and its result is subscribed to, the span is also current on the thread and in the MDC. After a
 * change of thread, that needs automatic context propagation.
 *
 * <p><b>Trace headers.</b> The trace and its baggage travel as headers in the tracer's format, by default W3C's
 * {@code traceparent} (70 bytes) and {@code baggage}. They appear beside the application's own headers.
 *
 * <ul>
 *   <li>The current span replaces a W3C or B3 trace in headers that the application forwards.
 *   <li>A baggage field ({@code remote-fields}) appears as a header, so trust it no more than the client that sent it.
 *       An application's header of the same name is kept, and may be read as baggage.
 *   <li>If the headers would exceed their limit, the baggage is left out, then {@code tracestate}, then the trace. The
 *       call succeeds.
 *   <li>Without a valid trace header, a handler runs in a new trace.
 * </ul>
 *
 * <p>Simulated nodes and test slices are not traced.
 */
public final class MicrometerTracing implements GrapevineTracing {

    /** {@code ObservationThreadLocalAccessor.KEY}, whose class needs the context-propagation library. */
    private static final String KEY = "micrometer.observation";

    private static final PublishConvention PUBLISH = new PublishConvention();
    private static final ProcessConvention PROCESS = new ProcessConvention();
    private static final Logger log = LoggerFactory.getLogger(MicrometerTracing.class);

    private final ObservationRegistry registry;
    private final DestinationTags tags;
    private final @Nullable ObservationConvention<PublishContext> publish;
    private final @Nullable ObservationConvention<ProcessContext> process;

    /** The names of the exception classes that were logged, of which the class path has only so many. */
    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    /**
     * Creates an instance with the default conventions, which tags up to
     * {@value MicrometerObserver#DEFAULT_MAX_TOPICS} destinations of each kind by name.
     *
     * @param registry the registry
     */
    public MicrometerTracing(ObservationRegistry registry) {
        this(registry, MicrometerObserver.DEFAULT_MAX_TOPICS, null, null);
    }

    /**
     * Creates an instance.
     *
     * @param registry the registry
     * @param maxNames the number of topics, of services and of queues that are tagged with their own name
     * @param publish the convention for sending, or null for a global one of the registry, or else the default
     * @param process the convention for handling, or null likewise
     * @throws IllegalArgumentException if {@code maxNames} is negative
     */
    public MicrometerTracing(
            ObservationRegistry registry,
            int maxNames,
            @Nullable ObservationConvention<PublishContext> publish,
            @Nullable ObservationConvention<ProcessContext> process) {
        if (maxNames < 0) {
            throw new IllegalArgumentException("maxNames must not be negative, but was " + maxNames);
        }
        this.registry = Objects.requireNonNull(registry, "registry");
        this.tags = new DestinationTags(maxNames);
        this.publish = publish;
        this.process = process;
    }

    @Override
    public ContextView capture(ContextView subscriber) {
        Observation parent = parent(subscriber);
        return parent == null ? Context.empty() : Context.of(KEY, parent);
    }

    private @Nullable Observation parent(ContextView subscriber) {
        Object own = subscriber.getOrDefault(KEY, null);
        return own instanceof Observation observation && !observation.isNoop()
                ? observation
                : registry.getCurrentObservation();
    }

    @Override
    public TraceSpan startSend(Destination destination, ContextView subscriber) {
        String operation =
                switch (destination.kind()) {
                    case TOPIC -> "publish";
                    case SERVICE -> "request";
                    case QUEUE -> "send";
                };
        return start(destination, operation, subscriber);
    }

    @Override
    public Headers create(Destination destination, Headers headers, ContextView subscriber) {
        TraceSpan span = start(destination, "create", subscriber);
        span.succeed();
        return span.inject(headers);
    }

    private TraceSpan start(Destination destination, String operation, ContextView subscriber) {
        try {
            Observation parent = parent(subscriber);
            PublishContext context = new PublishContext(destination, tags, operation);
            context.setParentObservation(parent);
            Observation observation = Observation.createNotStarted(publish, PUBLISH, () -> context, registry);
            if (observation.isNoop()) {
                return TraceSpan.NONE;
            }
            if (parent == null || parent.equals(registry.getCurrentObservation())) {
                return new Span(observation.start());
            }
            // Micrometer Tracing prefers the thread's span to the parent's, and OpenTelemetry reads the thread's
            // baggage.
            try (Observation.Scope ignored = parent.openScope()) {
                return new Span(observation.start());
            }
        } catch (RuntimeException error) {
            failed(error);
            return TraceSpan.NONE;
        }
    }

    @Override
    public TraceSpan startProcess(Destination destination, Headers headers, Supplier<String> id) {
        // The thread may carry the trace in which the handler was subscribed, which is not the parent.
        try (Observation.Scope ignored = registry.getCurrentObservation() == null
                ? Observation.Scope.NOOP
                : new NullObservation(registry).start().openScope()) {
            Observation observation = Observation.createNotStarted(
                    process, PROCESS, () -> new ProcessContext(destination, tags, headers, id), registry);
            return observation.isNoop() ? TraceSpan.NONE : new Span(observation.start());
        } catch (RuntimeException error) { // some propagators throw on malformed headers
            failed(error);
            return headers.isEmpty() ? TraceSpan.NONE : startProcess(destination, Headers.EMPTY, id);
        }
    }

    /** The warning names only the class, because the message may quote a received header. */
    private void failed(RuntimeException error) {
        if (warned.add(error.getClass().getName())) {
            log.warn(
                    "An observation failed with {}, so a trace is incomplete. Enable DEBUG to see each failure",
                    error.getClass().getName());
        }
        log.debug("An observation failed", error);
    }

    private final class Span implements TraceSpan {

        private final Observation observation;
        private final AtomicBoolean hasEnded = new AtomicBoolean();

        Span(Observation observation) {
            this.observation = observation;
        }

        @Override
        public Headers inject(Headers headers) {
            return observation.getContext() instanceof PublishContext context
                    ? TraceHeaders.merge(headers, context.traceHeaders())
                    : headers;
        }

        @Override
        public Context addTo(Context context) {
            return context.put(KEY, observation);
        }

        @Override
        public Scope open() {
            try {
                Observation.Scope scope = observation.openScope();
                return () -> guarded(scope::close);
            } catch (RuntimeException error) {
                failed(error);
                return Scope.NONE;
            }
        }

        @Override
        public void succeed() {
            end("success", null);
        }

        @Override
        public void fail(Throwable error) {
            end("error", error);
        }

        @Override
        public void cancel() {
            end("cancelled", null);
        }

        private void end(String outcome, @Nullable Throwable error) {
            if (!hasEnded.compareAndSet(false, true)) {
                return;
            }
            if (observation.getContext() instanceof PublishContext context) {
                context.outcome = outcome;
            } else if (observation.getContext() instanceof ProcessContext context) {
                context.outcome = outcome;
            }
            if (error != null) {
                guarded(() -> observation.error(error));
            }
            guarded(observation::stop);
        }

        private void guarded(Runnable action) {
            try {
                action.run();
            } catch (RuntimeException error) {
                failed(error);
            }
        }
    }
}
