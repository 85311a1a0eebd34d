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
import dev.grapevine.runtime.store.CoreHost;
import dev.grapevine.runtime.support.StoppedErrors;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Sinks;

/**
 * Connects a bound node's {@link JobCore} to its host, and applies its effects. A node without enqueued jobs takes no
 * turns. Confined to the event loop, except for the methods that return a {@code Mono}.
 */
public final class JobLoop implements CoreHost.Core {

    private static final int MAX_BULKS = 64;

    /** How often a member with running jobs publishes their number. */
    private static final long SAMPLE_NANOS = 1_000_000_000L;

    /** Jobs are written while no more than this waits for its second copy, so that they do not overflow the links. */
    private static final long MAX_UNCOPIED_BYTES = 8 << 20;

    final JobStore store;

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
    private final CoreHost host;
    private final AtomicLong lastId = new AtomicLong();
    private final AtomicLong lastBulk = new AtomicLong();

    /** The deadlines of the local executions of enqueued jobs. */
    private final Map<Long, Long> executions = new HashMap<>();

    /** The results of those that were aborted: such a handler may complete without having done its work. */
    private final Map<Long, CallMessage.Status> aborted = new HashMap<>();

    /** End the reservations of this turn's commands, once their jobs are counted as stored. */
    private final List<Runnable> reservations = new ArrayList<>();

    private List<Input.Write> writes = new ArrayList<>();
    private long uncopiedBytes;
    private long untilTurn;
    private boolean isReady;
    private volatile boolean isActive;
    private volatile boolean isFinishDue;
    private boolean isSampling;

    JobLoop(JobStore store, CallContext context, JobUsage usage, JobReporter reporter) {
        this.store = store;
        this.environment = store.node.environment();
        this.gateway = context.gateway();
        this.usage = usage;
        this.reporter = reporter;
        this.host = store.node.host(this, JobFormat.STORE, store.eventLoop);
        this.core = new JobCore(
                store.self,
                reporter::isOpen,
                queue -> !context.respondersOf(queue).isEmpty(),
                environment.random(),
                environment.now(),
                new Effects(context));
    }

    long wallMillis() {
        return environment.wallMillis().getAsLong();
    }

    /** Runs until the node stops. */
    Mono<Void> run() {
        return Mono.when(
                host.changes().filter(this::isNews).doOnNext(version -> wake()),
                store.contextChanges().filter(change -> isActive).doOnNext(change -> wake()),
                store.disks.run().takeUntilOther(closed()),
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
        return !core.hasSeen(version) && (isActive || version.size() > 0);
    }

    /** Only callers wait for a copy, so the core needs no turn unless more of them are waiting. */
    private void copied() {
        gateway.signals.flush();
        if (!copies.isIdle() || host.hasCommands()) {
            wake();
        }
    }

    /** Returns a new job id. Thread-safe. */
    String nextId() {
        return JobIds.id(store.self, lastId.incrementAndGet());
    }

    /** Returns the group of a bulk. Groups are reused in turn, which bounds the number of lanes. Thread-safe. */
    long nextBulk() {
        return JobIds.unique(store.self, lastBulk.incrementAndGet() % MAX_BULKS);
    }

    boolean isClosed() {
        return host.isStopped();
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

    /**
     * Bounded by the capacity of the queues, and by the calls that applications have in flight.
     *
     * @param bytes the size of the job that the action adds, or 0
     * @param barrier what a result other than null waits for
     */
    private <R> Mono<R> submit(
            String queue, long bytes, Function<JobCore, @Nullable R> action, @Nullable Barrier barrier) {
        return Mono.create(sink -> {
            usage.reserve(queue, bytes);
            isActive = true;
            host.submit(new CoreHost.Command() {
                @Override
                public void run() {
                    answer(sink, action.apply(core), bytes, barrier);
                    reservations.add(() -> usage.reserve(queue, -bytes));
                }

                @Override
                public void reject() {
                    usage.reserve(queue, -bytes);
                    gateway.signals.execute(() -> sink.error(StoppedErrors.create()));
                }
            });
        });
    }

    private <R> void answer(MonoSink<R> sink, @Nullable R result, long bytes, @Nullable Barrier barrier) {
        if (result == null || barrier == null) {
            gateway.signals.add(() -> sink.success(result));
            return;
        }
        uncopiedBytes += bytes;
        barrier.await(error -> {
            uncopiedBytes -= bytes;
            gateway.signals.add(error == null ? () -> sink.success(result) : () -> sink.error(error));
        });
    }

    private void wake() {
        isActive = true;
        host.wake();
    }

    private void post(Runnable result) {
        isActive = true;
        host.post(result);
    }

    @Override
    public boolean begin(SortedTree<Siblings> entries, Time now) {
        gateway.hold(); // so that a job's attempt leaves with its entry and the query for its copy
        JobCore.Context context = store.context();
        isReady = context.isReady();
        if (core.begin(entries, context, now)) {
            return true;
        }
        gateway.drain();
        return false;
    }

    @Override
    public boolean acceptsCommands() {
        return isReady && uncopiedBytes < MAX_UNCOPIED_BYTES;
    }

    @Override
    public void end() {
        long next = core.advance();
        if (isFinishDue) {
            isFinishDue = false;
            core.finish();
        }
        if (!writes.isEmpty()) {
            host.write(writes);
            writes = new ArrayList<>();
            core.written(host.entries());
        }
        core.takeCounts().forEach(usage::update);
        reservations.forEach(Runnable::run);
        reservations.clear();
        if (core.unreadable() > 0) {
            reporter.unreadable();
        }
        copies.flush();
        agreements.flush();
        quorums.flush();
        if (!isSampling && !executions.isEmpty()) {
            sampleLater();
        }
        untilTurn = Math.min(next, usage.report(host.now().nanos()));
        gateway.drain();
    }

    @Override
    public long flushed() {
        return untilTurn;
    }

    /** A write for each start and end would cost as much as the job. */
    private void sampleLater() {
        isSampling = true;
        store.eventLoop.schedule(() -> host.guard(this::sample), SAMPLE_NANOS, TimeUnit.NANOSECONDS);
    }

    private void sample() {
        isSampling = false;
        Map<String, Long> counts = core.running();
        store.publishRunning(counts, core.longRuns(environment.now()));
        if (!counts.isEmpty()) {
            sampleLater();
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
        return execute.sender().origin().equals(store.self) && executions.containsKey(execute.execution());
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
        host.turn();
        return !host.hasResults();
    }

    void close() {
        host.stop();
        usage.close();
    }

    @Override
    public void stopped() {
        copies.close(StoppedErrors.create());
        agreements.close(StoppedErrors.create());
        quorums.close(StoppedErrors.create());
        reporter.stopped();
        termination.tryEmitEmpty();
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
        public void expired(List<DeadEntry> letters) {
            reporter.expired(letters);
        }

        @Override
        public void replaced(DeadEntry letter) {
            reporter.replaced(letter);
        }

        @Override
        public void adopting(Origin owner, int jobs) {
            reporter.adopting(owner, jobs);
        }
    }
}
