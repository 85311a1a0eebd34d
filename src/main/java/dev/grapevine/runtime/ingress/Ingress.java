package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.topic.Priority;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.Scheduler;

/**
 * What users of this node publish and write. Called from their threads, carried out on the node's, and answered at once where
 * there is room for a single message, see {@link PublishQueue}, and else on threads apart from those of subscribers, so that nothing
 * of a user's ever runs on the node's thread and no subscriber holds up a call. What comes before the node is bound waits for
 * that; writes and messages are then carried out, each in the order in which they came. The call of such a write is over at
 * once: its caller may be the one that starts the node next.
 */
public final class Ingress implements PublishIngress, WriteIngress {

    private final CommandQueue commands;
    private final NodeSettings settings;
    private final Environment environment;
    private final InFlightCalls publishing;
    private final InFlightCalls critical;
    private final InFlightCalls throttled;
    private final InFlightCalls writing;
    private final PublishQueue handover;
    private final WriteQueue writes = new WriteQueue(this::write);

    /** Calls that wait for the node to be bound. Guarded by itself, and so is leaving that state. */
    private final Set<MonoSink<AdmissionController>> waiting = new LinkedHashSet<>();

    /** What was written before the node is bound. Guarded by {@link #waiting}. */
    private final List<Early> early = new ArrayList<>();

    /** A write that came before the node is bound, and how many bytes it has. */
    private record Early(Input write, int length) {}

    private volatile @Nullable AdmissionController admission;
    private volatile boolean closed;

    /** On the node's thread only. */
    private boolean writesEnded;

    /**
     * Submissions that wait for {@link #open}.
     *
     * @param maxCalls most publish calls of a priority, and most writes, that may be under way; more fail
     * @param maxBytes how many bytes may have been given with each of these; more fail
     * @param commands the way to the core
     * @param settings hold the limits of payloads
     * @param environment holds the threads on which calls are answered, and those on which sources run
     */
    public Ingress(int maxCalls, long maxBytes, CommandQueue commands, NodeSettings settings, Environment environment) {
        this.publishing = new InFlightCalls("publish calls", maxCalls, maxBytes);
        this.critical = new InFlightCalls("critical publish calls", maxCalls, maxBytes);
        this.throttled = new InFlightCalls("publish calls held by backpressure", maxCalls, maxBytes);
        this.writing = new InFlightCalls("writes", maxCalls, maxBytes);
        this.handover = new PublishQueue(commands, environment.answers());
        this.commands = commands;
        this.settings = settings;
        this.environment = environment;
    }

    /** The node is bound; on its thread, where whatever comes meanwhile is carried out after what was written before. */
    public void open(AdmissionController gate) {
        List<Early> written;
        handover.open(gate);
        synchronized (waiting) {
            written = takeEarly();
            // Under the lock, and before anybody sees the gate: who comes meanwhile comes after those who waited.
            List.copyOf(waiting).forEach(call -> call.success(gate));
            waiting.clear();
            admission = gate;
        }
        written.forEach(write -> commands.accept(write.write));
    }

    private List<Early> takeEarly() {
        List<Early> taken = List.copyOf(early);
        early.clear();
        taken.forEach(write -> writing.leave(write.length));
        return taken;
    }

    /** The node is told to stop: from now on no call is over before the node has carried it out. From any thread. */
    public void ending() {
        handover.end();
    }

    /** What was written is handed over: further writes fail, as nobody would hear of them. On the node's thread. */
    public void endWrites() {
        writesEnded = true;
    }

    /** Refuses further messages. On the event loop. */
    public void endPublishing() {
        Objects.requireNonNull(admission).end();
    }

    /** The node stops; on its thread, or on any if it was never bound. */
    public void close() {
        List<MonoSink<AdmissionController>> never;
        AdmissionController gate;
        ending(); // who fails is not told to stop before
        synchronized (waiting) {
            closed = true;
            gate = admission;
            never = List.copyOf(waiting);
            waiting.clear();
            takeEarly();
        }
        if (gate != null) {
            gate.close();
        }
        never.forEach(call -> call.error(StoppedErrors.create()));
    }

    private void await(MonoSink<AdmissionController> call) {
        synchronized (waiting) {
            AdmissionController gate = admission;
            if (closed) {
                call.error(StoppedErrors.create());
            } else if (gate != null) {
                call.success(gate);
            } else {
                waiting.add(call);
                call.onCancel(() -> forget(call));
            }
        }
    }

    private void forget(MonoSink<AdmissionController> call) {
        synchronized (waiting) {
            waiting.remove(call);
        }
    }

    @Override
    public Mono<Void> publish(String topic, Priority priority, Bytes payload, boolean feedback) {
        AdmissionController open = admission;
        PublishFlow flow = new PublishFlow(PublishSession.stream(topic, priority), false, feedback);
        InFlightCalls calls = open != null && open.isThrottled(flow) ? throttled : calls(priority);
        if (open != null && open.isHere()) {
            // A subscriber of its own choice, which goes on elsewhere nevertheless: it may block.
            return calls.call(
                    payload.length(),
                    () -> handover.take(flow, priority, payload, open)
                            ? answered(Mono.empty())
                            : waiting(flow, priority, payload, open));
        }
        return open != null && handover.take(flow, priority, payload, open)
                ? Mono.empty()
                : calls.call(payload.length(), () -> waiting(flow, priority, payload, open));
    }

    private Mono<Void> waiting(PublishFlow flow, Priority priority, Bytes payload, @Nullable AdmissionController open) {

        return open != null && !closed
                ? handover.await(flow, priority, payload, open)
                : whenOpen(gate -> handover.await(flow, priority, payload, gate));
    }

    @Override
    public Mono<Void> publishAll(String topic, Priority priority, Flux<Bytes> payloads, BooleanSupplier feedback) {
        // A source may produce, and its values are encoded, where it is asked: that must not be the node's thread. Nor
        // may
        // what asks for more wait for the thread on which it is subscribed to: some sources stay there until they end.
        Scheduler sources = environment.delivery();
        Flux<Bytes> offThread = payloads.subscribeOn(sources, false);
        return calls(priority)
                .call(
                        0,
                        () -> whenOpen(gate ->
                                new PublishMono(topic, priority, offThread, commands, gate, sources, feedback)));
    }

    private InFlightCalls calls(Priority priority) {
        return priority == Priority.CRITICAL ? critical : publishing;
    }

    @Override
    public Bytes withinLimit(String topic, Bytes payload) {
        int limit = StreamName.isCausal(topic)
                ? settings.dissemination().longestCausalMessage()
                : settings.dissemination().longestMessage();
        if (payload.length() > limit) {
            throw tooLong("A message on '" + StreamName.topic(topic) + "'", payload.length(), limit);
        }
        return payload;
    }

    @Override
    public Mono<Void> write(
            String store, Bytes key, @Nullable Bytes value, @Nullable Function<Input.Write, Mono<Void>> way) {
        Input.Write write = withinLimit(new Input.Write(store, key, value));
        int length = length(write);
        if (way != null) {
            checkBound();
        }
        return way == null
                ? write(write, length)
                : writing.call(
                        length,
                        () -> whenOpen(gate -> onNode(
                                gate,
                                Mono.defer(
                                        () -> writesEnded ? Mono.error(StoppedErrors.create()) : way.apply(write)))));
    }

    @Override
    public Input.Write withinLimit(Input.Write write) {
        int limit = settings.antiEntropy().maxEntryBytes();
        if (length(write) > limit) {
            throw tooLong("An entry of '" + TypedValue.name(write.store()) + "'", length(write), limit);
        }
        return write;
    }

    private Mono<Void> write(Input write, int length) {
        Mono<Void> call = writing.call(
                length, () -> whenOpen(gate -> carriedOut(gate, write, length).then(gate.written(length))));
        return Mono.defer(() -> admission == null && isKept(write, length) ? Mono.empty() : call);
    }

    @Override
    public Mono<Void> update(String store, int length, Input.Update.Decision decision) {
        return write(new Input.Update(store, decision), length);
    }

    @Override
    public Mono<Void> maintain(String store, Input.Update.Decision decision) {
        return whenOpen(
                gate -> carriedOut(gate, new Input.Update(store, decision), 0).then(gate.written(0)));
    }

    @Override
    public Mono<Void> bound() {
        return whenOpen(gate -> Mono.empty());
    }

    @Override
    public Mono<Void> onNode(Mono<Void> action) {
        checkBound();
        return whenOpen(gate -> onNode(gate, action));
    }

    /** Who waits for other members may be the one that is to start the node next. */
    private void checkBound() {
        if (admission == null && !closed) {
            throw new IllegalStateException(
                    "The node is not bound: no other member can be waited for, and nothing was written");
        }
    }

    @Override
    public boolean isBound() {
        return admission != null;
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    @Override
    public int mostStores() {
        return settings.antiEntropy().maxStores();
    }

    private static int length(Input.Write write) {
        Bytes value = write.value();
        return write.key().length() + (value == null ? 0 : value.length());
    }

    /** Whether the write came before the node is bound, and is carried out then. */
    private boolean isKept(Input write, int length) {
        synchronized (waiting) {
            if (closed || admission != null) {
                return false;
            }
            String beyond = writing.enter(length);
            if (beyond != null) {
                throw new IllegalStateException("More than " + beyond + " wait for the node to be started");
            }
            early.add(new Early(write, length));
            return true;
        }
    }

    private Mono<Void> carriedOut(AdmissionController gate, Input input, int length) {
        return input instanceof Input.Write write
                ? writes.carryOut(write, length, gate.scheduler())
                : onNode(gate, Mono.fromRunnable(() -> {
                    if (!write(input)) {
                        throw StoppedErrors.create();
                    }
                }));
    }

    private boolean write(Input input) {
        if (input instanceof Input.Update update) {
            Bytes key = update.decision().reads();
            if (key != null) {
                commands.accept(new Input.FlushKey(update.store(), key));
            }
        }
        return !writesEnded && commands.accept(input);
    }

    /** On the node's thread, behind everything that its caller has written before and ahead of what it writes next. */
    private Mono<Void> onNode(AdmissionController gate, Mono<Void> action) {
        return Mono.defer(() -> {
            writes.close();
            return action.subscribeOn(gate.scheduler());
        });
    }

    private static IllegalArgumentException tooLong(String what, int length, int limit) {
        return new IllegalArgumentException(
                what + " has " + length + " bytes; the limit is " + limit + " (payload limit of the node)");
    }

    private Mono<Void> whenOpen(Function<AdmissionController, Mono<Void>> action) {
        if (closed) {
            return Mono.error(StoppedErrors.create());
        }
        AdmissionController gate = admission;
        Mono<Void> run =
                gate != null ? action.apply(gate) : Mono.create(this::await).flatMap(action);
        return answered(run);
    }

    private Mono<Void> answered(Mono<Void> call) {
        // A thread that is gone rejects the task: the node has stopped meanwhile.
        return call.publishOn(environment.answers())
                .onErrorMap(
                        error -> closed && error instanceof RejectedExecutionException,
                        error -> StoppedErrors.create());
    }
}
