package dev.grapevine.runtime.call;

import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.StartReminder;
import dev.grapevine.runtime.support.TaskDispatcher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Carries commands from user threads to the core, in one queue, and returns the terminal events. Commands that arrive
 * together make one step. The queue is bounded by the limits of its users, and holds commands until the node is bound.
 */
final class CallGateway {

    /** The maximum number of commands per step, after which sockets and timers have their turn. */
    private static final int MAX_BATCH = 2_048;

    /** Runs the signals to callers. */
    final TaskDispatcher signals;

    private final CommandQueue commands;
    private final StartReminder reminder;
    private final AtomicLong lastId = new AtomicLong();

    /** Holds {@link CallCommand}s and {@link PendingCall}s. */
    private final Queue<Object> queue = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean isDrainScheduled = new AtomicBoolean();

    /** Confined to the event loop, like {@link #afterStep}. */
    private final Map<Long, PendingCall> pending = new LinkedHashMap<>();

    private final Set<Runnable> afterStep = new LinkedHashSet<>();

    private Consumer<CallCommand.Emit> emitListener = emit -> {};

    private volatile @Nullable Scheduler eventLoop;
    private volatile boolean isClosed;

    CallGateway(CommandQueue commands, StartReminder reminder, TaskDispatcher signals) {
        this.reminder = reminder;
        this.commands = commands;
        this.signals = signals;
    }

    long nextId() {
        return lastId.incrementAndGet();
    }

    /** Returns whether the node has been bound, so that commands are answered. */
    boolean isOpen() {
        return eventLoop != null;
    }

    boolean isClosed() {
        return isClosed;
    }

    void open(Scheduler eventLoop) {
        this.eventLoop = eventLoop;
        if (!queue.isEmpty()) {
            scheduleDrain();
        }
    }

    /** Sets the listener that sees each signal of a local handler before the core does. Runs on the event loop. */
    void onEmit(Consumer<CallCommand.Emit> listener) {
        emitListener = listener;
    }

    void submit(PendingCall call) {
        if (eventLoop == null) {
            reminder.watchCall("a request or job", () -> !call.isCancelled());
        }
        enqueue(call);
    }

    private void enqueue(PendingCall call) {
        queue.add(call);
        scheduleDrain();
    }

    void send(CallCommand command) {
        queue.add(command);
        scheduleDrain();
    }

    private void scheduleDrain() {
        Scheduler loop = eventLoop;
        if (isClosed) {
            failQueued();
        } else if (loop != null && !isDrainScheduled.get() && isDrainScheduled.compareAndSet(false, true)) {
            try {
                loop.schedule(this::drain);
            } catch (RejectedExecutionException stopped) {
                isClosed = true;
                failQueued();
            }
        }
    }

    /** Holds commands back for the caller's own {@link #drain}, which saves a task. Runs on the event loop. */
    void hold() {
        isDrainScheduled.set(true);
    }

    void drain() {
        isDrainScheduled.set(false);
        if (isClosed) {
            failQueued();
            return;
        }
        List<CallCommand> batch = new ArrayList<>();
        for (Object next; batch.size() < MAX_BATCH && (next = queue.poll()) != null; ) {
            if (!(next instanceof PendingCall call)) {
                batch.add((CallCommand) next);
                if (next instanceof CallCommand.Emit emit) {
                    emitListener.accept(emit);
                }
            } else if (call.isCancelled()) {
                call.fail(CallEvent.Cause.CANCELLED);
            } else {
                pending.put(call.id, call);
                call.admitted();
                batch.add(call.command());
            }
        }
        if (!batch.isEmpty()) {
            commands.accept(new Input.Calls(batch)); // if the loop has ended, the close fails the calls
        }
        flush();
        if (batch.size() == MAX_BATCH) {
            scheduleDrain();
        }
    }

    void next(CallEvent.Next value) {
        PendingCall call = pending.get(value.id());
        if (call != null) {
            call.next(value);
        }
    }

    void end(CallEvent.Terminal event) {
        PendingCall call = pending.remove(event.id());
        if (call != null) {
            call.end(event);
        }
    }

    /** Runs an action once at the end of the current step, or immediately if the node has stopped. */
    void afterStep(Runnable action) {
        if (isClosed) {
            action.run();
        } else {
            afterStep.add(action);
        }
    }

    /** Runs an action on the event loop after a delay, unless the node is not bound yet or has stopped. */
    void schedule(Runnable action, Duration delay) {
        Scheduler loop = eventLoop;
        try {
            if (loop != null && !isClosed) {
                loop.schedule(action, delay.toNanos(), TimeUnit.NANOSECONDS);
            }
        } catch (RejectedExecutionException stopped) {
            isClosed = true;
        }
    }

    void flush() {
        if (!afterStep.isEmpty()) {
            List<Runnable> actions = List.copyOf(afterStep);
            afterStep.clear();
            actions.forEach(Runnable::run);
        }
        signals.flush();
    }

    /** Fails all present and future calls. Runs on the event loop, if the node has one. */
    void close() {
        isClosed = true;
        List<PendingCall> calls = List.copyOf(pending.values());
        pending.clear();
        calls.forEach(call -> call.fail(CallEvent.Cause.STOPPED));
        failQueued();
        flush();
    }

    private void failQueued() {
        for (Object next = queue.poll(); next != null; next = queue.poll()) {
            if (next instanceof PendingCall call) {
                call.fail(call.isCancelled() ? CallEvent.Cause.CANCELLED : CallEvent.Cause.STOPPED);
            }
        }
        signals.flush();
    }

    /** Submits a command. The listener receives its terminal event like {@link PendingCall#end}. */
    void submit(long id, CallCommand command, Consumer<CallEvent.Terminal> listener) {
        enqueue(new PendingCall(id) {
            @Override
            CallCommand command() {
                return command;
            }

            @Override
            void end(CallEvent.Terminal event) {
                listener.accept(event);
            }
        });
    }

    /** Submits a command on subscription, and emits its terminal event on a signal thread. */
    Mono<CallEvent.Terminal> ask(long id, CallCommand command) {
        return Mono.create(sink -> submit(id, command, event -> signals.add(() -> sink.success(event))));
    }
}
