package dev.grapevine.runtime.call;

import dev.grapevine.codec.Codec;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.queue.QueueAdmin;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestService;
import dev.grapevine.runtime.ingress.StateBudget;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.InFlightCalls;
import dev.grapevine.runtime.support.StartReminder;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.runtime.support.TaskDispatcher;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** Opens the services and queues of a node, and connects them to its core. Thread-safe, unless noted. */
public final class CallRuntime {

    /** The limit of the node's threads for calls, which callers and handlers may block. */
    public static final int MAX_THREADS = 8_192;

    private static final int MAX_SIGNAL_THREADS = 1_024;
    private static final int MAX_QUEUES = 65_536;
    private static final int MAX_REQUESTS = 65_536;
    private static final long MAX_REQUEST_BYTES = 64 << 20;

    private static final Logger log = LoggerFactory.getLogger(CallRuntime.class);

    private final Scheduler threads;
    private final CallGateway gateway;
    private final CallContext context;
    private final LocalHandlers handlers;
    private final InFlightCalls requests = new InFlightCalls("requests", MAX_REQUESTS, MAX_REQUEST_BYTES);
    private final Map<String, QueueState<?>> queues = Collections.synchronizedMap(new LinkedHashMap<>());
    private final AtomicBoolean isActive = new AtomicBoolean();
    private final JobUsage usage;
    private final QueueCapacity sentJobs = new QueueCapacity();

    /** Null until the node is bound. */
    private volatile @Nullable JobLoop jobs;

    /**
     * Creates the runtime of a node that is not bound yet.
     *
     * @param reminder watches the requests and jobs that wait for the bind
     * @param threads runs the handlers and the signals to callers
     * @param node supplies the prefix of the node's log lines
     */
    public CallRuntime(
            Lifecycle lifecycle,
            CommandQueue commands,
            StartReminder reminder,
            Scheduler threads,
            LongSupplier nanos,
            GrapevineObserver observer,
            Supplier<String> node,
            StateBudget budget,
            long maxJobBytes,
            int maxPayloadBytes) {
        this.threads = threads;
        this.gateway = new CallGateway(commands, reminder, new TaskDispatcher(threads, MAX_SIGNAL_THREADS));
        this.context = new CallContext(
                gateway,
                new DeadLetterDelivery(gateway.signals, nanos),
                observer,
                nanos,
                node,
                maxPayloadBytes,
                new ConcurrentHashMap<>());
        this.handlers = new LocalHandlers(lifecycle, context, threads);
        this.usage = new JobUsage(maxJobBytes, budget, observer);
    }

    public LocalHandlers handlers() {
        return handlers;
    }

    public DeadLetterDelivery deadLetters() {
        return context.deadLetters();
    }

    public Scheduler threads() {
        return threads;
    }

    public <Q, R> RequestService<Q, R> service(
            String name, Codec<Q> requestCodec, Codec<R> replyCodec, GrapevineTracing tracing) {
        activate();
        return new ServiceView<>(
                context,
                handlers,
                requests,
                new CallName(false, name),
                Objects.requireNonNull(requestCodec, "requests"),
                Objects.requireNonNull(replyCodec, "replies"),
                CallOptions.defaults(),
                tracing);
    }

    @SuppressWarnings("unchecked") // codecs with the same name are interchangeable
    public <T> WorkQueue<T> queue(String name, Codec<T> codec, QueueOptions<T> options, GrapevineTracing tracing) {
        activate();
        String format = codec.name();
        QueueState<?> state = queues.computeIfAbsent(name, unknown -> newQueue(name, format));
        if (!state.format.equals(format)) {
            throw new IllegalArgumentException("Queue '" + name + "' is already open with codec " + state.format
                    + " and cannot be opened with " + format);
        }
        if (gateway.isClosed()) {
            state.close();
        }
        StoredQueue<T> stored =
                new StoredQueue<>(context, this::runningJobs, usage, state.name, codec, options, tracing);
        return new QueueView<>(context, handlers, (QueueState<T>) state, stored, codec, options, tracing);
    }

    public QueueAdmin queueAdmin(String name) {
        activate();
        return new DefaultQueueAdmin(context, this::runningJobs, new CallName(true, name));
    }

    /** Fails before the bind, because the caller may be the one that starts the node. */
    private JobLoop runningJobs() {
        JobLoop loop = jobs;
        if (gateway.isClosed() || (loop != null && loop.isClosed())) {
            throw StoppedErrors.create();
        } else if (loop == null) {
            throw new IllegalStateException("The node is not bound, and cannot reach the enqueued jobs. Start it first;"
                    + " in Spring, enqueue from an ApplicationRunner instead of a constructor or @PostConstruct");
        }
        return loop;
    }

    public List<QueueStats> queueStats() {
        return usage.all();
    }

    private QueueState<?> newQueue(String name, String format) {
        if (queues.size() >= MAX_QUEUES) {
            throw new IllegalStateException("Cannot open queue '" + name + "': a node has at most " + MAX_QUEUES);
        }
        return new QueueState<>(context, new CallName(true, name), format, sentJobs);
    }

    private void activate() {
        if (isActive.compareAndSet(false, true)) {
            gateway.send(new CallCommand.Activate());
        }
    }

    public void open(Scheduler eventLoop) {
        gateway.open(eventLoop);
    }

    /** Returns the pipeline of the enqueued jobs, which runs until the node stops. Subscribe on the event loop. */
    public Mono<Void> runJobs(JobStore store) {
        JobReporter reporter =
                new JobReporter(context, queues, store.node.environment().wallMillis());
        JobLoop loop = new JobLoop(store, context, usage, reporter);
        gateway.onEmit(loop::observe);
        jobs = loop;
        return loop.run();
    }

    /** Completes when the other members know this node's handlers. */
    public Mono<Void> announced() {
        return Mono.defer(() -> {
            if (handlers.isEmpty()) {
                return Mono.empty();
            }
            long id = gateway.nextId();
            return gateway.ask(id, new CallCommand.Announce(id)).then();
        });
    }

    /** Applies the events of a step. Runs on the event loop. */
    public void dispatch(List<CallEvent> events) {
        JobLoop loop = jobs;
        for (int i = 0; i < events.size(); i++) {
            if (loop != null) {
                loop.observe(events.get(i));
            }
            dispatch(events.get(i));
        }
        gateway.flush();
    }

    private void dispatch(CallEvent event) {
        if (event instanceof CallEvent.Execute execute) {
            JobLoop loop = jobs;
            handlers.execute(execute, loop != null && loop.owns(execute));
        } else if (event instanceof CallEvent.Terminal terminal) {
            gateway.end(terminal);
        } else if (event instanceof CallEvent.Next next) {
            gateway.next(next);
        } else if (event instanceof CallEvent.Demand demand) {
            handlers.demand(demand);
        } else if (event instanceof CallEvent.Abort abort) {
            handlers.abort(abort.execution());
        } else if (event instanceof CallEvent.Interrupt interrupt) {
            handlers.interrupt(interrupt.execution());
        } else if (event instanceof CallEvent.Recall recall) {
            handlers.recall(recall.execution());
        } else if (event instanceof CallEvent.Retrying retrying) {
            context.observer().jobRetried(retrying.queue().name());
        } else if (event instanceof CallEvent.RespondersChanged changed) {
            context.responders()
                    .compute(
                            changed.name(),
                            (name, before) -> changed.responders().isEmpty() ? null : changed.responders());
        } else if (event instanceof CallEvent.Stalled stalled) {
            log.warn(
                    "{}: jobs are waiting in {}, {}",
                    context.node().get(),
                    LogSanitizer.sanitize(stalled.queue().toString()),
                    explain(stalled.cause()));
        } else if (!(event instanceof CallEvent.SessionEnded)) {
            throw new IllegalStateException(
                    "No handler for event " + event.getClass().getSimpleName());
        }
    }

    private static String explain(CallEvent.Stall cause) {
        return switch (cause) {
            case NO_WORKER -> "which has no worker; check its name";
            case WORKERS_BUSY ->
                "whose workers are all busy and have finished none of this member's jobs for a minute or more. Unless"
                        + " its jobs take that long, the handlers are stuck or wait for jobs of the same queue";
            case WORKERS_UNREACHABLE -> "whose workers have been unreachable for a minute or more; check the network";
            case WORKERS_FAILING -> "whose workers have failed every attempt for a minute or more; see their logs";
            case UNDECODABLE ->
                "whose workers cannot decode some of them; start a worker with the sender's version and codec";
            case LAST_COPY ->
                "because they may have crashed a member, and their worker holds the last copy of the cluster's data."
                        + " They start when another member is ready, or at the latest after lastCopyTimeout"
                        + " (grapevine.jobs.last-copy-timeout); 0 turns this wait off";
        };
    }

    /** Returns the enqueued jobs of a bound node. */
    public JobLoop jobs() {
        return Objects.requireNonNull(jobs);
    }

    /** Completes on the event loop when the open calls have ended, or have been cancelled at the timeout. */
    public Mono<Void> drain(Duration timeout) {
        return Mono.create(sink -> {
            // A member that has opened no queue still makes calls for the jobs that it has adopted.
            if (!isActive.get() && jobs().isUnused()) {
                sink.success();
                return;
            }
            long id = gateway.nextId();
            gateway.submit(id, new CallCommand.Shutdown(id, CallContext.toNanos(timeout)), event -> sink.success());
        });
    }

    /** Ends all calls and cancels all handlers. Runs on the event loop, if the node has one. */
    public void close() {
        closeJobs();
        handlers.close();
        gateway.close();
        context.responders().clear();
        closeQueues();
    }

    /** Ends the queues, but not the services. Runs on the event loop. */
    public void detach() {
        closeJobs();
        closeQueues();
    }

    private void closeJobs() {
        JobLoop loop = jobs;
        if (loop != null) {
            loop.close();
        }
    }

    private void closeQueues() {
        List.copyOf(queues.values()).forEach(QueueState::close);
    }

    /** Returns how many jobs of {@code send} have become dead letters. */
    public long givenUpSends() {
        return List.copyOf(queues.values()).stream()
                .mapToLong(queue -> queue.log.total())
                .sum();
    }
}
