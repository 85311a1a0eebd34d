package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.Durations;
import dev.grapevine.internal.Trait;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.UserThreads;
import dev.grapevine.runtime.ingress.InitialSyncGate.State;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.InFlightCalls;
import dev.grapevine.runtime.support.StartReminder;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.runtime.support.TaskDispatcher;
import dev.grapevine.topic.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * The gate for the node's publish calls and writes. It rejects calls that exceed a limit or arrive after the node has
 * stopped, holds those that arrive before it is bound, and passes the rest to {@link PublishQueue},
 * {@link PublishSession}, {@link WriteSession} or {@link WriteQueue}.
 *
 * <p>Calls arrive on user threads. Unless a call completes immediately, it completes on an answer thread, so user code
 * never runs on the event loop and a slow subscriber cannot delay a call.
 *
 * <p>Writes and messages from before the bind are each applied in arrival order. Such a write completes immediately,
 * because its caller may be the one that starts the node. It keeps the time of its call, so that it loses to what other
 * members write before this one starts.
 */
public final class Ingress implements PublishIngress, WriteIngress {

    private record Buffered(PendingWrite write, long wallMillis) {}

    /** The stages behind the gate, which exist once the node is bound. */
    private record Stages(AdmissionController admission, PublishQueue publishes, WriteQueue writes) {}

    /** Lets a sync that ends at its timeout release the waiting writes before they fail. */
    private static final Duration SYNC_MARGIN = Duration.ofSeconds(5);

    private final CommandQueue commands;
    private final NodeSettings settings;
    private final Environment environment;
    private final TaskDispatcher answers;
    private final Scheduler answerScheduler;
    private final WriteBarrier barrier;
    private volatile @Nullable GrowthPacer pacer;
    private final InFlightCalls normalCalls;
    private final InFlightCalls criticalCalls;
    private final InFlightCalls throttledCalls;
    private final InFlightCalls writeCalls;
    private final InitialSyncGate syncGate;
    private final AtomicBoolean stopping = new AtomicBoolean();
    private final Sinks.Empty<Void> stopped = Sinks.empty();
    private final Sinks.Empty<Void> hasOpened = Sinks.empty();
    private final Sinks.Empty<Void> syncBegun = Sinks.empty();

    /** Guards the two pre-bind buffers, and changes of {@link #stages} and {@link #closed}. */
    private final Object lock = new Object();

    /** Calls that wait for the bind. They can be cancelled, and fail if the node stops first. */
    private final Set<MonoSink<Stages>> awaitingBind = new LinkedHashSet<>();

    /** Writes whose calls have completed. They are applied ahead of all {@link #awaitingBind}. */
    private final List<Buffered> bufferedWrites = new ArrayList<>();

    private final AtomicLong bufferedBytes = new AtomicLong();

    private volatile @Nullable Stages stages;
    private volatile @Nullable Scheduler timer;
    private volatile boolean closed;
    private volatile Mono<Void> joined = Mono.empty();
    private volatile Runnable earlyJoin = () -> {};
    private volatile @Nullable StartReminder reminder;
    private volatile Consumer<String> earlyWrite = store -> {};

    /**
     * Creates a gate that holds calls until {@link #open}. Normal, critical and throttled publish calls, and writes,
     * each have their own limits; a call beyond them fails.
     *
     * @param maxCalls the maximum number of calls in flight
     * @param maxBytes the maximum total payload size of the calls in flight
     * @param commands the core's input queue
     * @param settings the source of the payload size limits
     * @param environment the source of the threads that complete calls and run {@code publishAll} sources
     */
    public Ingress(int maxCalls, long maxBytes, CommandQueue commands, NodeSettings settings, Environment environment) {
        this(maxCalls, maxBytes, commands, settings, environment, WriteBarrier.NONE);
    }

    /** Creates a gate whose writes also wait for the node's storage. */
    public Ingress(
            int maxCalls,
            long maxBytes,
            CommandQueue commands,
            NodeSettings settings,
            Environment environment,
            WriteBarrier barrier) {
        this.barrier = barrier;
        this.normalCalls = new InFlightCalls("publish calls", maxCalls, maxBytes);
        this.criticalCalls = new InFlightCalls("critical publish calls", maxCalls, maxBytes);
        this.throttledCalls = new InFlightCalls("publish calls held by backpressure", maxCalls, maxBytes);
        this.writeCalls = new InFlightCalls("writes", maxCalls, maxBytes);
        this.commands = commands;
        this.settings = settings;
        this.environment = environment;
        this.answers = new TaskDispatcher(environment.answers(), UserThreads.MAX_ANSWER_THREADS);
        this.answerScheduler = Schedulers.fromExecutor(answers);
        this.syncGate = new InitialSyncGate(
                new InFlightCalls("writes that wait for the initial sync", maxCalls, maxBytes), answers);
    }

    /** Opens the gate once the node is bound. Runs on the event loop, so no call can overtake the buffered writes. */
    public void open(AdmissionController admission) {
        PublishCompleter completer = new PublishCompleter(answers);
        admission.connect(commands, completer);
        WriteQueue writes = new WriteQueue(commands, admission, barrier, pacer, answers);
        Stages opened = new Stages(admission, new PublishQueue(admission, completer, stopping), writes);
        List<Buffered> buffered;
        synchronized (lock) {
            buffered = takeBufferedWrites();
            // Before the stages become visible, so that a concurrent call queues behind those that waited.
            List.copyOf(awaitingBind).forEach(call -> call.success(opened));
            awaitingBind.clear();
            stages = opened;
        }
        buffered.forEach(early -> commands.accept(new Input.Backdated(early.write.input(), early.wallMillis)));
        hasOpened.tryEmitEmpty();
    }

    /** Has writes follow the growth of the state. Call before the bind. */
    public void setPacer(GrowthPacer pacer) {
        this.pacer = pacer;
    }

    /** Reports the calls that wait for the bind, and the application's stores that are written before it. */
    public void reportEarlyCalls(StartReminder onWait, Consumer<String> onWrite) {
        reminder = onWait;
        earlyWrite = onWrite;
    }

    /** Sets the action of {@link #joinEarly}, which must be idempotent. */
    public void onEarlyJoin(Runnable join) {
        earlyJoin = join;
    }

    /** Makes the calls that wait for the bind wait for the sync too. Their callers cannot be those that start the node. */
    public void expectInitialSync() {
        joined = syncBegun.asMono().or(stopped.asMono());
    }

    @Override
    public void joinEarly() {
        if (isBound()) {
            earlyJoin.run();
        }
    }

    /** Holds the writes that need the cluster's state until the sync has ended. Idempotent and thread-safe. */
    public void beginInitialSync() {
        syncGate.advance(State.SYNCING);
        syncBegun.tryEmitEmpty();
    }

    /** Releases the held writes when the sync ends, or fails them when it is overdue. */
    public Mono<Void> followInitialSync(Flux<InitialSync> progress, Scheduler timer) {
        this.timer = timer;
        Duration limit =
                SYNC_MARGIN.plusNanos(Durations.toNanos(settings.antiEntropy().readyTimeout(), Long.MAX_VALUE / 4));
        Mono<InitialSync> ready =
                progress.filter(InitialSync::isReady).next().doOnNext(ended -> syncGate.advance(State.READY));
        return syncBegun
                .asMono()
                .then(Mono.delay(limit, timer))
                .doOnNext(due -> syncGate.advance(State.OVERDUE))
                .then(Mono.<Void>never())
                .takeUntilOther(ready);
    }

    /** Fails the writes that wait for the initial sync, which would delay a shutdown. Thread-safe. */
    public void abandonInitialSync() {
        syncGate.advance(State.LEFT);
    }

    @Override
    public Mono<Void> inTurn(WriteScope scope, Supplier<Mono<Void>> write) {
        return isBound() && !closed && syncGate.concerns(scope)
                ? onAnswerThread(syncGate.pass(scope, write))
                : write.get();
    }

    /** Signals that the node is stopping: from now on no message completes before it is applied. Thread-safe. */
    public void ending() {
        stopping.set(true);
        abandonInitialSync();
    }

    /** Rejects further writes, which would miss the handover to the peers. Runs on the event loop. */
    public void endWrites() {
        Stages open = stages;
        if (open != null) {
            open.writes.end();
        }
    }

    /** Returns whether writes still reach the peers. Runs on the event loop. */
    public boolean acceptsWrites() {
        Stages open = stages;
        return open != null && !closed && !open.writes.hasEnded();
    }

    /** Rejects further messages. Runs on the event loop. */
    public void endPublishing() {
        Objects.requireNonNull(stages).admission.end();
    }

    /** Ends all waiting calls and rejects new ones. Runs on the event loop, or anywhere if the node was never bound. */
    public void close() {
        List<MonoSink<Stages>> abandoned;
        Stages open;
        ending(); // a node that fails closes without that signal
        synchronized (lock) {
            closed = true;
            open = stages;
            abandoned = List.copyOf(awaitingBind);
            awaitingBind.clear();
            takeBufferedWrites();
        }
        if (open != null) {
            open.admission.close();
        }
        abandoned.forEach(call -> call.error(StoppedErrors.create()));
        stopped.tryEmitEmpty();
    }

    /** Returns the heap that the accepted writes may add to the stores when they are applied. Thread-safe. */
    public long queuedBytes() {
        Stages open = stages;
        return open == null ? bufferedBytes.get() : open.writes.queuedBytes();
    }

    @Override
    public boolean isBound() {
        return stages != null;
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    @Override
    public Mono<Void> delay(Duration time) {
        return Mono.justOrEmpty(timer)
                .flatMap(clock -> Mono.delay(time, clock))
                .switchIfEmpty(Mono.never())
                .publishOn(environment.lifecycle())
                .onErrorResume(RejectedExecutionException.class, stopped -> Mono.never())
                .then();
    }

    @Override
    public Mono<Void> bound() {
        return Mono.defer(() -> {
            // A waiting call is released just before isBound() changes.
            Mono<Void> joining = isBound() ? Mono.empty() : hasOpened.asMono().then(joined);
            return watched("a write", whenOpen(open -> joining));
        });
    }

    @Override
    public Mono<Void> publish(String topic, Priority priority, Bytes payload, boolean feedback) {
        Stages open = stages;
        PublishFlow flow = new PublishFlow(Waiter.stream(topic, priority), false, feedback);
        InFlightCalls calls = open != null && open.admission.isThrottled(flow) ? throttledCalls : calls(priority);
        if (open != null && open.admission.isOnEventLoop()) {
            // The caller is a subscriber that chose the event loop. Its continuation may block, so it runs elsewhere.
            return calls.track(
                    HeaderedBytes.size(payload),
                    () -> open.publishes.tryAccept(flow, priority, payload)
                            ? onAnswerThread(Mono.empty())
                            : submit(open, flow, priority, payload));
        }
        return open != null && open.publishes.tryAccept(flow, priority, payload)
                ? Mono.empty()
                : calls.track(HeaderedBytes.size(payload), () -> submit(open, flow, priority, payload));
    }

    private Mono<Void> submit(@Nullable Stages open, PublishFlow flow, Priority priority, Bytes payload) {
        if (open != null && !closed) {
            return open.publishes.submit(flow, priority, payload);
        }
        Mono<Void> call = whenOpen(opened -> opened.publishes.submit(flow, priority, payload));
        String topic = StreamName.topic(flow.stream());
        return Trait.INTERNAL.appliesToTopic(topic) ? call : watched("a message to '" + topic + "'", call);
    }

    private Mono<Void> watched(String description, Mono<Void> call) {
        return reminder == null ? call : reminder.watchCall(description, call);
    }

    @Override
    public Mono<Void> publishAll(String topic, Priority priority, Flux<Bytes> payloads, BooleanSupplier feedback) {
        // A source may produce and encode on the requesting thread, which must not be the event loop. Requests bypass
        // the subscribing worker, because some sources occupy it until they complete.
        Scheduler sources = environment.delivery();
        Flux<Bytes> source = payloads.subscribeOn(sources, false);
        Function<Stages, Mono<Void>> session =
                open -> PublishSession.create(topic, priority, source, open.admission, sources, feedback);
        Mono<Void> call = calls(priority).track(0, () -> whenOpen(session));
        return reminder == null || Trait.INTERNAL.appliesToTopic(StreamName.topic(topic))
                ? call
                : reminder.watchSubscription("publishAll to '" + StreamName.topic(topic) + "'", call);
    }

    private InFlightCalls calls(Priority priority) {
        return priority == Priority.CRITICAL ? criticalCalls : normalCalls;
    }

    @Override
    public Mono<Void> write(
            String store, Bytes key, @Nullable Bytes value, @Nullable Function<Input.Write, Mono<Void>> applier) {
        Input.Write write = withinLimit(new Input.Write(store, key, value));
        if (applier == null) {
            return submitOrBuffer(PendingWrite.of(write));
        }
        checkBound();
        return writeCalls.track(length(write), () -> whenOpen(open -> open.writes.submitVia(applier, write)));
    }

    @Override
    public Mono<Void> writeAll(Flux<PendingWrite> writes) {
        Mono<Void> stop = onAnswerThread(stopped.asMono().then(Mono.error(StoppedErrors::create)));
        Mono<Void> session = WriteSession.create(writes, stop, writeCalls, this::tryBuffer, this::writeQueue);
        return Mono.defer(() -> closed ? Mono.error(StoppedErrors.create()) : session);
    }

    @Override
    public Mono<Void> update(String store, int length, Input.Update.Decision decision) {
        return submitOrBuffer(PendingWrite.of(store, length, decision));
    }

    @Override
    public Mono<Void> updateUnsynced(String store, int length, Input.Update.Decision decision) {
        return submitUntracked(PendingWrite.of(store, length, decision), !barrier.requiresSync());
    }

    @Override
    public Mono<Void> synced(String store) {
        return barrier.requiresSync()
                ? writeCalls.track(
                        0, () -> whenOpen(open -> barrier.afterWrite(store, open.writes.runInOrder(Mono.empty()))))
                : Mono.empty();
    }

    @Override
    public Mono<Void> maintain(String store, Input.Update.Decision decision) {
        return submitUntracked(PendingWrite.of(store, 0, decision), false);
    }

    @Override
    public Mono<Void> onEventLoop(Mono<Void> action) {
        checkBound();
        return whenOpen(open -> open.writes.runInOrder(action));
    }

    private Mono<Void> submitOrBuffer(PendingWrite write) {
        return Mono.defer(() -> tryBuffer(write)
                ? Mono.empty()
                : writeCalls.track(write.length(), () -> writeQueue().submit(write, true)));
    }

    private Mono<Void> submitUntracked(PendingWrite write, boolean awaitsStorage) {
        return isBound()
                ? Mono.defer(() -> writeQueue().submit(write, awaitsStorage))
                : whenOpen(open -> open.writes.submit(write, awaitsStorage));
    }

    /** Returns the queue of a node that is known to be bound or stopped, and throws in the latter case. */
    private WriteQueue writeQueue() {
        Stages open = stages;
        if (closed || open == null) {
            throw StoppedErrors.create();
        }
        return open.writes;
    }

    @Override
    public Bytes withinLimit(String topic, Bytes payload) {
        int limit = StreamName.isCausal(topic)
                ? settings.dissemination().longestCausalMessage()
                : settings.dissemination().longestMessage();
        boolean isLimitedByRetention = settings.dissemination().longestMessage()
                < settings.dissemination().maxPayloadBytes();
        // A large message is fetched from the retained window, which must hold its headers too.
        int length = isLimitedByRetention && Waiter.isLarge(payload)
                ? (int) Demand.cost(payload) - DisseminationFrame.MESSAGE_OVERHEAD
                : payload.length();
        if (length > limit) {
            String setting = isLimitedByRetention
                    ? "retainedBytes, grapevine.topics.retained"
                    : "maxPayloadBytes, grapevine.topics.max-payload";
            throw tooLarge("A message on '" + StreamName.topic(topic) + "'", length, limit, setting);
        }
        return payload;
    }

    @Override
    public Input.Write withinLimit(Input.Write write) {
        int limit = maxEntryBytes();
        if (length(write) > limit) {
            throw tooLarge(
                    "An entry of '" + TypedValue.name(write.store()) + "'",
                    length(write),
                    limit,
                    "maxEntryBytes, grapevine.maps.max-entry");
        }
        return write;
    }

    @Override
    public int maxEntryBytes() {
        return settings.antiEntropy().maxEntryBytes();
    }

    @Override
    public int maxStores() {
        return settings.antiEntropy().maxStores();
    }

    private static int length(Input.Write write) {
        Bytes value = write.value();
        return write.key().length() + (value == null ? 0 : value.length());
    }

    private static IllegalArgumentException tooLarge(String subject, int length, int limit, String setting) {
        return new IllegalArgumentException(
                subject + " must be at most " + limit + " bytes (" + setting + "), but was " + length + " bytes");
    }

    /** Fails a call that waits for other members before the bind: its caller may be the one that starts the node. */
    private void checkBound() {
        if (stages == null && !closed) {
            throw new IllegalStateException(
                    "The node is not bound: cannot wait for other members, and nothing was written. Start it first");
        }
    }

    /** Runs a call now, or once the node is bound, and completes it on an answer thread. */
    private Mono<Void> whenOpen(Function<Stages, Mono<Void>> call) {
        if (closed) {
            return Mono.error(StoppedErrors.create());
        }
        Stages open = stages;
        return onAnswerThread(
                open != null ? call.apply(open) : Mono.create(this::awaitBind).flatMap(call));
    }

    private Mono<Void> onAnswerThread(Mono<Void> call) {
        // The event loop rejects tasks once the node has stopped.
        return call.publishOn(answerScheduler)
                .onErrorMap(
                        error -> closed && error instanceof RejectedExecutionException,
                        error -> StoppedErrors.create());
    }

    private void awaitBind(MonoSink<Stages> call) {
        synchronized (lock) {
            Stages open = stages;
            if (closed) {
                call.error(StoppedErrors.create());
            } else if (open != null) {
                call.success(open);
            } else {
                awaitingBind.add(call);
                call.onCancel(() -> {
                    synchronized (lock) {
                        awaitingBind.remove(call);
                    }
                });
            }
        }
    }

    /** Buffers a write until the bind. Returns false if the node is already bound or has stopped. */
    private boolean tryBuffer(PendingWrite write) {
        if (stages != null) {
            return false;
        }
        synchronized (lock) {
            if (closed || stages != null) {
                return false;
            }
            if (barrier.requiresSync() && !isPresence(write.input())) {
                throw new IllegalStateException("The node is not bound: with the sync policy ALWAYS a write completes"
                        + " only on disk, and nothing was written. Start it first, or write after ready()");
            }
            String exceeded = writeCalls.tryAcquire(write.length());
            if (exceeded != null) {
                throw new IllegalStateException(
                        "Cannot buffer more than " + exceeded + " before the node is started; start it first");
            }
            bufferedWrites.add(new Buffered(write, environment.wallMillis().getAsLong()));
            bufferedBytes.addAndGet(write.weight());
        }
        String store = TypedValue.name(write.store());
        if (!isPresence(write.input()) && !Trait.INTERNAL.appliesToStore(store)) {
            earlyWrite.accept(store);
        }
        return true;
    }

    private static boolean isPresence(Input input) {
        return input instanceof Input.Write write
                && TypedValue.isTyped(write.store())
                && write.value() != null
                && TypedValue.isPresence(write.value());
    }

    private List<Buffered> takeBufferedWrites() {
        List<Buffered> taken = List.copyOf(bufferedWrites);
        bufferedWrites.clear();
        taken.forEach(early -> writeCalls.release(early.write.length()));
        return taken;
    }
}
