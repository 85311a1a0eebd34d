package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.observe.TraceSpan;
import dev.grapevine.protocol.calls.CallCore;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.request.RequestService;
import dev.grapevine.request.Serving;
import dev.grapevine.runtime.UserThreads;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.runtime.support.TaskDispatcher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

/** The responders and workers of a node, and their running invocations. Thread-safe. */
public final class LocalHandlers {

    /** The key in a subscriber's context that marks a call or handler which an integration needs until the stop. */
    public static final String NEEDED_UNTIL_STOP = "grapevine.needed-until-stop";

    /** The limit of threads that one handler can block, so that it does not starve the others. */
    private static final int MAX_THREADS = RequestService.DEFAULT_CONCURRENCY;

    private final Lifecycle lifecycle;
    private final CallContext context;
    private final CallGateway gateway;
    private final Scheduler threads;

    /** The handlers that accept calls. Guarded by this object. */
    private final Map<CallName, Registration> offered = new HashMap<>();

    /** Also holds the handlers that are draining. */
    private final Map<Long, Registration> registrations = new ConcurrentHashMap<>();

    private final Set<CallName> nonBlocking = ConcurrentHashMap.newKeySet();
    private final Map<Long, Invocation> invocations = new ConcurrentHashMap<>();

    /** The last invocation that began before the stop did. */
    private volatile long lastBeforeStop;

    private final Set<Long> interrupted = ConcurrentHashMap.newKeySet();
    private volatile boolean drainsSubscribers;

    LocalHandlers(Lifecycle lifecycle, CallContext context, Scheduler threads) {
        this.lifecycle = lifecycle;
        this.context = context;
        this.gateway = context.gateway();
        this.threads = threads;
    }

    /** Decodes a call, passes it to the user's handler, and returns the replies. */
    @FunctionalInterface
    interface CallHandler {
        @Nullable Publisher<?> apply(CallEvent.Execute execute, BooleanSupplier isCancelled);
    }

    /** Spares the future handler of an internal service the hand-off to a thread. It must never block. */
    public void runOnEventLoop(String service) {
        nonBlocking.add(new CallName(false, service));
    }

    boolean isEmpty() {
        return registrations.isEmpty();
    }

    /**
     * Returns a {@code Mono} that registers a handler.
     *
     * @param encoder encodes a reply; null for a worker, whose values are ignored
     * @param spans starts the span of an invocation
     */
    Mono<Serving> serve(
            CallName name,
            int concurrency,
            CallHandler handler,
            @Nullable Function<Object, Bytes> encoder,
            Function<CallEvent.Execute, TraceSpan> spans) {
        if (concurrency < 1 || concurrency > Serving.MAX_CONCURRENCY) {
            throw new IllegalArgumentException(
                    "concurrency must be between 1 and " + Serving.MAX_CONCURRENCY + ", but was " + concurrency);
        }
        return Mono.create(sink -> {
            boolean untilStop = sink.contextView().hasKey(NEEDED_UNTIL_STOP);
            Registration registration = new Registration(name, concurrency, untilStop, handler, encoder, spans);
            boolean isBound = gateway.isOpen();
            register(registration, isBound ? sink : null);
            if (isBound) {
                sink.onCancel(() -> registration.withdraw(false, () -> {}));
            } else {
                sink.success(registration);
            }
        });
    }

    /** Holds the lock while it submits, so that the core sees the handlers of a name in the order of their registration. */
    private synchronized void register(Registration registration, @Nullable MonoSink<Serving> sink) {
        CallName name = registration.name;
        if (lifecycle.hasReached(Phase.DRAINING)) {
            throw StoppedErrors.create();
        } else if (offered.containsKey(name)) {
            throw new IllegalStateException("This node already has a handler for " + name
                    + "; drain it first, or raise its concurrency instead of adding another");
        } else if (offered.size() >= CallCore.MAX_HANDLERS) {
            throw new IllegalStateException(
                    "Cannot serve " + name + ": a node has at most " + CallCore.MAX_HANDLERS + " handlers");
        }
        offered.put(name, registration);
        registrations.put(registration.id, registration);
        gateway.submit(registration.id, registration.serve, event -> {
            if (sink != null && event instanceof CallEvent.Completed) {
                gateway.signals.add(() -> sink.success(registration));
            } else if (sink != null) {
                gateway.signals.add(() -> sink.error(StoppedErrors.create()));
            }
        });
    }

    /**
     * Runs on the event loop.
     *
     * @param isOwnJob whether this member owns the job. It then starts after the pending turn of the {@link JobLoop}, which
     *     sends the removal of its predecessor. Otherwise that one would be blamed if the job ends the process
     */
    void execute(CallEvent.Execute execute, boolean isOwnJob) {
        Registration registration = Objects.requireNonNull(registrations.get(execute.handler()));
        boolean ownsThread = threads instanceof UserThreads && !registration.usesEventLoop;
        Invocation invocation = new Invocation(context, registration, execute, ownsThread);
        invocations.put(execute.execution(), invocation);
        if (!lifecycle.hasReached(Phase.DRAINING)) {
            lastBeforeStop = execute.execution();
        }
        if (registration.limiter.admit(invocation)) {
            if (isOwnJob) {
                registration.ownJobs.add(invocation);
                gateway.afterStep(registration.flushLater);
            } else {
                registration.run(invocation);
            }
        }
    }

    void recall(long execution) {
        Invocation invocation = invocations.get(execution);
        if (invocation != null) {
            invocation.recall();
        }
    }

    void demand(CallEvent.Demand demand) {
        Invocation invocation = invocations.get(demand.execution());
        if (invocation != null) {
            invocation.registration.run(() -> invocation.demand(demand.replies()));
        }
    }

    /** Uses a signal thread, because the handler may be blocking all of its own. */
    void abort(long execution) {
        Invocation invocation = invocations.get(execution);
        if (invocation != null) {
            gateway.signals.add(invocation::abort);
        }
    }

    void interrupt(long execution) {
        Invocation invocation = invocations.get(execution);
        if (invocation != null) {
            gateway.signals.add(invocation::interrupt);
            if (lifecycle.hasReached(Phase.DRAINING)
                    && !invocation.registration.limiter.isWaiting(invocation)
                    && !invocation.registration.serve.isServedUntilStop()) {
                interrupted.add(execution);
            }
        }
    }

    /** Returns how many handlers the shutdown has interrupted. */
    public int interrupted() {
        return interrupted.size();
    }

    /** Sets whether topic subscribers are draining their backlog, for which a stopping node still accepts calls. */
    public void setDrainingSubscribers(boolean draining) {
        drainsSubscribers = draining;
    }

    /**
     * Refuses a new call once the node is stopping, so that a steady load cannot prolong the drain. Calls that a handler
     * may need in order to finish are exempt. Not all of those can be recognized, so every call is accepted while
     * handlers from before the stop are running, or topic subscribers drain their backlog.
     *
     * @throws IllegalStateException if the call is refused
     */
    void checkAccepting(ContextView subscriber) {
        if (lifecycle.hasReached(Phase.DRAINING)
                && (gateway.isClosed()
                        || lifecycle.hasReached(Phase.DETACHED)
                        || !(drainsSubscribers
                                || subscriber.hasKey(NEEDED_UNTIL_STOP)
                                || Invocation.current(subscriber) != null
                                || invocations.keySet().stream().anyMatch(id -> id <= lastBeforeStop)))) {
            throw StoppedErrors.create();
        }
    }

    /** A detached node has no drain left to prolong, and its caches await their peers with single requests. */
    void checkAcceptingRequest(ContextView subscriber) {
        if (lifecycle.phase() != Phase.DETACHED) {
            checkAccepting(subscriber);
        }
    }

    void close() {
        Set<Long> executions = new TreeSet<>(invocations.keySet());
        executions.forEach(this::recall);
        executions.forEach(this::interrupt);
    }

    /** A handler, from its registration until its last invocation has ended. */
    final class Registration implements Serving {

        final CallName name;
        final CallHandler handler;
        final @Nullable Function<Object, Bytes> encoder;
        final Function<CallEvent.Execute, TraceSpan> spans;
        final LogThrottle failures = new LogThrottle();
        final ConcurrencyLimiter limiter;

        private final long id = gateway.nextId();
        private final CallCommand.Serve serve;
        private final boolean usesEventLoop;
        private final TaskDispatcher dispatcher;
        private final Runnable flush;
        private final Runnable flushLater = this::flushAfterTurn;

        /** Kept from the dispatcher, whose running threads would take them before the turn's frames have left. */
        private final List<Runnable> ownJobs = new ArrayList<>();

        private Registration(
                CallName name,
                int concurrency,
                boolean isServedUntilStop,
                CallHandler handler,
                @Nullable Function<Object, Bytes> encoder,
                Function<CallEvent.Execute, TraceSpan> spans) {
            this.name = name;
            this.serve = new CallCommand.Serve(id, name, concurrency, isServedUntilStop);
            this.limiter = new ConcurrencyLimiter(concurrency);
            this.handler = handler;
            this.encoder = encoder;
            this.spans = spans;
            this.usesEventLoop = nonBlocking.contains(name);
            this.dispatcher = usesEventLoop
                    ? new TaskDispatcher(Schedulers.immediate(), 1)
                    : new TaskDispatcher(threads, MAX_THREADS);
            this.flush = dispatcher::flush;
        }

        /** Yields twice: to the pending turn, and to the socket writes which that schedules. */
        private void flushAfterTurn() {
            List<Runnable> jobs = List.copyOf(ownJobs);
            ownJobs.clear();
            Runnable start = () -> {
                jobs.forEach(dispatcher::add);
                dispatcher.flush();
            };
            gateway.schedule(() -> gateway.schedule(start, Duration.ZERO), Duration.ZERO);
        }

        /** Runs a task on a thread of this handler, after the current step. */
        void run(Runnable task) {
            dispatcher.add(task);
            gateway.afterStep(flush);
        }

        void ended(long execution, Invocation invocation) {
            invocations.remove(execution);
            Invocation next = limiter.release(invocation);
            if (next != null) {
                dispatcher.execute(next);
            }
        }

        @Override
        public Mono<Void> drain() {
            return Mono.create(sink -> {
                boolean isBound = gateway.isOpen();
                withdraw(false, sink::success);
                if (!isBound) {
                    sink.success();
                }
            });
        }

        @Override
        public void dispose() {
            withdraw(true, () -> {});
        }

        private void withdraw(boolean isImmediate, Runnable onDrained) {
            long command = gateway.nextId();
            synchronized (LocalHandlers.this) {
                offered.remove(name, this);
                gateway.submit(command, new CallCommand.Drain(command, id, isImmediate), event -> {
                    registrations.remove(id);
                    gateway.signals.add(onDrained);
                });
            }
        }

        @Override
        public boolean isDisposed() {
            synchronized (LocalHandlers.this) {
                return offered.get(name) != this || gateway.isClosed();
            }
        }

        @Override
        public String toString() {
            return "Serving[" + name + "]";
        }
    }
}
