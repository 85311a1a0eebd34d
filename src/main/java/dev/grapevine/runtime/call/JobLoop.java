package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.jobs.DeadEntry;
import dev.grapevine.protocol.jobs.JobCore;
import dev.grapevine.protocol.jobs.JobEffects;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.protocol.jobs.JobIds;
import dev.grapevine.protocol.jobs.JobTag;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.request.CallOutcome;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.runtime.support.TurnScheduler;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * Runs a bound node's {@link JobCore} in turns on the event loop, between the steps of the node's own core. A node
 * without enqueued jobs takes no turns. Confined to the event loop, except for the methods that return a {@code Mono}.
 */
public final class JobLoop {

    private static final int COMMANDS_PER_TURN = 2_048;
    private static final int MAX_BULKS = 64;

    /** How often a member with running jobs publishes their number. */
    private static final long SAMPLE_NANOS = 1_000_000_000L;

    /** Jobs are written while no more than this waits for its second copy, so that they do not overflow the links. */
    private static final long MAX_UNCOPIED_BYTES = 8 << 20;

    /**
     * A caller's use of the core.
     *
     * @param bytes the size of the job that it adds, or 0
     * @param barrier what a result other than null waits for
     */
    private record Command<R>(
            String queue,
            long bytes,
            Function<JobCore, @Nullable R> action,
            @Nullable Barrier barrier,
            MonoSink<R> sink) {}

    final JobStore store;
    final Scheduler eventLoop;

    private final Origin self;
    private final CallGateway gateway;
    private final Environment environment;
    private final JobUsage usage;
    private final JobReporter reporter;
    private final JobCore core;
    private final Barrier copies = new Barrier();
    private final Barrier agreements = new Barrier();
    private final Barrier quorums = new Barrier();
    private boolean wasQuorumPartial;
    private final Sinks.Empty<Void> termination = Sinks.empty();
    private final TurnScheduler turns;
    private final AtomicLong lastId = new AtomicLong();
    private final AtomicLong lastBulk = new AtomicLong();

    /** Bounded by the capacity of the queues, and by the calls that applications have in flight. */
    private final Queue<Command<?>> commands = new ConcurrentLinkedQueue<>();

    /** The results that arrived within steps. */
    private final Queue<Runnable> events = new ArrayDeque<>();

    /** The deadlines of the local executions of enqueued jobs. */
    private final Map<Long, Long> executions = new HashMap<>();

    /** The results of those that were aborted: such a handler may complete without having done its work. */
    private final Map<Long, CallMessage.Status> aborted = new HashMap<>();

    private List<Input.Write> writes = new ArrayList<>();
    private long uncopiedBytes;
    private boolean isWriting;
    private volatile boolean isActive;
    private volatile boolean isFinishDue;
    private boolean isSampling;
    private volatile boolean isClosed;

    JobLoop(
            Origin self,
            JobStore store,
            Scheduler eventLoop,
            Environment environment,
            CallContext context,
            JobUsage usage,
            JobReporter reporter) {
        this.self = self;
        this.store = store;
        this.eventLoop = eventLoop;
        this.environment = environment;
        this.gateway = context.gateway();
        this.usage = usage;
        this.reporter = reporter;
        this.turns = new TurnScheduler(eventLoop, environment.nanos(), this::turn);
        this.core = new JobCore(
                self,
                reporter::isOpen,
                queue -> !context.respondersOf(queue).isEmpty(),
                environment.random(),
                environment.now(),
                new Effects(context));
    }

    long wallMillis() {
        return environment.wallMillis().getAsLong();
    }

    /** Runs until the node stops. Fails after an internal error. */
    Mono<Void> run() {
        return Mono.when(
                store.versions().filter(this::isNews).doOnNext(version -> wake()),
                store.contextChanges().filter(change -> isActive).doOnNext(change -> wake()),
                store.run().takeUntilOther(closed()),
                store.running().filter(usage::updateRunning).doOnNext(counts -> wake()),
                copies.run(store::copied, this::copied),
                agreements.run(store::agreed, this::wake),
                quorums.run(
                        () -> store.agreedByQuorum()
                                .doOnNext(isPartial -> wasQuorumPartial = isPartial)
                                .then(),
                        this::wake),
                closed());
    }

    private boolean isNews(SortedTree<Siblings> version) {
        return !isWriting && !core.hasSeen(version) && (isActive || version.size() > 0);
    }

    /** Only callers wait for a copy, so the core needs no turn unless more of them are waiting. */
    private void copied() {
        gateway.signals.flush();
        if (!copies.isIdle() || !commands.isEmpty()) {
            wake();
        }
    }

    /** Returns a new job id. Thread-safe. */
    String nextId() {
        return JobIds.id(self, lastId.incrementAndGet());
    }

    /** Returns the group of a bulk. Groups are reused in turn, which bounds the number of lanes. Thread-safe. */
    long nextBulk() {
        return JobIds.unique(self, lastBulk.incrementAndGet() % MAX_BULKS);
    }

    boolean isClosed() {
        return isClosed;
    }

    Mono<Void> closed() {
        return termination.asMono();
    }

    /** Applies a change once the node is ready. Emits its result when that is copied, or is empty if there is none. */
    <R> Mono<R> write(String queue, long bytes, Function<JobCore, @Nullable R> action) {
        return submit(queue, bytes, action, copies);
    }

    <R> Mono<R> read(Function<JobCore, R> action) {
        return submit("", 0, action, null);
    }

    /** Completes once the members agree, or have had a few seconds to. */
    Mono<Void> agree() {
        return submit("", 0, unused -> true, agreements).onErrorComplete().then();
    }

    private <R> Mono<R> submit(
            String queue, long bytes, Function<JobCore, @Nullable R> action, @Nullable Barrier barrier) {
        return Mono.create(sink -> {
            usage.reserve(queue, bytes);
            commands.add(new Command<>(queue, bytes, action, barrier, sink));
            wake();
        });
    }

    private void wake() {
        isActive = true;
        if (isClosed || !turns.wake()) {
            isClosed = true;
            failCommands();
        }
    }

    /** A job's entry, the query for its copy and its attempt leave in one socket write per peer. */
    private void turn() {
        if (isClosed) {
            return;
        }
        try {
            store.corked(() -> gateway.drainAfter(() -> {
                JobCore.Context context = store.context();
                Time now = environment.now();
                turns.wakeAfter(now.nanos(), core.begin(store.entries(), context, now) ? advance(context, now) : 0);
            }));
        } catch (RuntimeException | Error error) {
            termination.tryEmitError(new IllegalStateException("Failed to process enqueued jobs", error));
        }
    }

    private long advance(JobCore.Context context, Time now) {
        for (Runnable event = events.poll(); event != null; event = events.poll()) {
            event.run();
        }
        List<Command<?>> taken = new ArrayList<>();
        while (context.isReady()
                && taken.size() < COMMANDS_PER_TURN
                && uncopiedBytes < MAX_UNCOPIED_BYTES
                && !commands.isEmpty()) {
            taken.add(apply(commands.remove()));
        }
        long next = core.advance();
        if (isFinishDue) {
            isFinishDue = false;
            core.finish();
        }
        flushWrites();
        core.takeCounts().forEach(usage::update);
        taken.forEach(command -> usage.reserve(command.queue, -command.bytes));
        if (core.unreadable() > 0) {
            reporter.unreadable();
        }
        copies.flush();
        agreements.flush();
        quorums.flush();
        if (!isSampling && !executions.isEmpty()) {
            sampleLater();
        }
        next = Math.min(next, usage.report(now.nanos()));
        return taken.size() == COMMANDS_PER_TURN ? 0 : next;
    }

    /** A write for each start and end would cost as much as the job. */
    private void sampleLater() {
        isSampling = true;
        eventLoop.schedule(this::sample, SAMPLE_NANOS, TimeUnit.NANOSECONDS);
    }

    private void sample() {
        isSampling = false;
        if (!isClosed) {
            Map<String, Long> counts = core.running();
            store.publishRunning(counts, core.longRuns(environment.now()));
            if (!counts.isEmpty()) {
                sampleLater();
            }
        }
    }

    private void flushWrites() {
        if (!writes.isEmpty()) {
            isWriting = true;
            store.write(writes);
            isWriting = false;
            writes = new ArrayList<>();
            core.written(store.entries());
        }
    }

    private <R> Command<R> apply(Command<R> command) {
        R result = command.action.apply(core);
        if (result == null || command.barrier == null) {
            gateway.signals.add(() -> command.sink.success(result));
            return command;
        }
        uncopiedBytes += command.bytes;
        command.barrier.await(error -> {
            uncopiedBytes -= command.bytes;
            gateway.signals.add(error == null ? () -> command.sink.success(result) : () -> command.sink.error(error));
        });
        return command;
    }

    private void post(Runnable event) {
        if (!isClosed) {
            events.add(event);
            wake();
        }
    }

    /** Follows the workers, and the local executions of enqueued jobs. */
    void observe(CallEvent event) {
        if (event instanceof CallEvent.Execute execute) {
            CallMessage.Call call = execute.call();
            JobTag tag = JobTag.of(call);
            if (tag != null) {
                executions.put(execute.execution(), execute.deadline());
                post(() -> core.workerStarted(execute.execution(), call.name().name(), tag, call.attempt()));
            }
        } else if (event instanceof CallEvent.RespondersChanged && isActive) {
            wake();
        } else if (event instanceof CallEvent.SessionEnded ended) {
            core.sessionEnded(ended);
        } else if (event instanceof CallEvent.Abort abort) {
            Long deadline = executions.get(abort.execution());
            if (deadline != null) {
                boolean isLate = environment.nanos().getAsLong() - deadline >= 0;
                aborted.put(abort.execution(), isLate ? CallMessage.Status.TIMED_OUT : CallMessage.Status.ABANDONED);
            }
        }
    }

    boolean owns(CallEvent.Execute execute) {
        return execute.sender().origin().equals(self) && executions.containsKey(execute.execution());
    }

    void observe(CallCommand.Emit emit) {
        if (!executions.isEmpty() && executions.remove(emit.execution()) != null) {
            CallMessage.Status status = Objects.requireNonNullElse(aborted.remove(emit.execution()), emit.status());
            post(() -> core.workerEnded(emit.execution(), status, emit.payload().utf8()));
        }
    }

    /** Takes a turn, and returns whether this member's attempts have ended. */
    public boolean isIdle() {
        return isUnused() || (settle() && core.isIdle());
    }

    /** Releases all of this member's jobs in the next turn. */
    public void release() {
        isFinishDue = true;
    }

    /** Takes a turn, and returns whether the jobs are released and the last ones copied. */
    public boolean isReleased() {
        return isUnused() || (settle() && !isFinishDue && copies.isIdle());
    }

    /** Refuses further calls, and returns whether the jobs survive this member. */
    public boolean finish() {
        if (!core.canHandOver()) {
            reporter.lost(usage.all());
        }
        close();
        return core.canHandOver();
    }

    boolean isUnused() {
        return !isActive;
    }

    private boolean settle() {
        turn();
        return events.isEmpty();
    }

    void close() {
        isClosed = true;
        turns.stopTimer();
        copies.close(StoppedErrors.create());
        agreements.close(StoppedErrors.create());
        quorums.close(StoppedErrors.create());
        termination.tryEmitEmpty();
        failCommands();
        usage.close();
    }

    private void failCommands() {
        for (Command<?> next = commands.poll(); next != null; next = commands.poll()) {
            Command<?> command = next;
            usage.reserve(command.queue, -command.bytes);
            gateway.signals.add(() -> command.sink.error(StoppedErrors.create()));
        }
        gateway.signals.flush();
    }

    private final class Effects implements JobEffects {
        private final CallContext context;

        Effects(CallContext context) {
            this.context = context;
        }

        @Override
        public void write(Bytes key, @Nullable Bytes value) {
            writes.add(new Input.Write(JobFormat.STORE, key, value));
        }

        @Override
        public void afterQuorum(Consumer<Boolean> action) {
            quorums.await(timeout -> {
                boolean isPartial = timeout == null && wasQuorumPartial;
                post(() -> action.accept(isPartial));
            });
        }

        @Override
        public void afterAgreement(Runnable action) {
            agreements.await(timeout -> post(action));
        }

        @Override
        public long submit(LongFunction<CallCommand.Submit> attempt) {
            CallCommand.Submit submit = attempt.apply(gateway.nextId());
            gateway.submit(
                    submit.id(), submit, result -> post(() -> core.attemptEnded(result, describe(submit, result))));
            return submit.id();
        }

        private static String describe(CallCommand.Submit submit, CallEvent.Terminal result) {
            if (!(result instanceof CallEvent.Failed failed) || failed.responder() == null) {
                return "";
            }
            RuntimeException error =
                    CallErrors.of(failed, submit.name(), submit.policy().timeout(), null);
            return error instanceof RemoteFailureException remote
                    ? remote.reason()
                    : String.valueOf(error.getMessage());
        }

        @Override
        public void cancel(long call) {
            gateway.send(new CallCommand.Cancel(call));
        }

        @Override
        public void succeeded(String queue, long millis) {
            reporter.ended(queue, CallOutcome.SUCCESS, millis);
        }

        @Override
        public void retried(String queue) {
            context.observer().jobRetried(queue);
        }

        @Override
        public void postponed(String queue, String id, long millis) {
            reporter.postponed(queue, id, millis);
        }

        @Override
        public void gaveUp(DeadEntry letter) {
            reporter.gaveUp(letter);
        }

        @Override
        public void adopting(Origin owner, int jobs) {
            reporter.adopting(owner, jobs);
        }
    }
}
