package dev.grapevine.runtime.store;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.runtime.Environment;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Runs a core whose shared state is a store, in turns between the steps of the node's own core. Inputs that arrive
 * together share a turn, and a turn's frames share one socket write per peer.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A turn takes all results before any command, and a limited number of commands. The rest wait until the sockets
 *       have been served, so a burst of calls delays neither a renewal nor a probe.
 *   <li>Each command is run or rejected.
 *   <li>An exception in a turn is a bug, after which the core's state is unknown. The core then takes no further turn,
 *       its callers fail, and the node stops, so that the other members take over its work.
 * </ul>
 *
 * <p>Confined to the event loop, unless noted. The core's monitor is held from {@link Core#begin} to {@link Core#end}, so
 * that other threads can query it. Each feature bounds its own inputs.
 */
@NullMarked
public final class CoreHost {

    static final int COMMANDS_PER_TURN = 1_024;

    /** A core with the code that applies its effects. The inputs of a turn run between its begin and its end. */
    public interface Core {

        /** Reads the store. Returns false if that has used up the turn, which then skips its inputs and its end. */
        boolean begin(SortedTree<Siblings> entries, Time now);

        /** Returns false while commands must wait. A turn must follow when that changes. */
        default boolean acceptsCommands() {
            return true;
        }

        /** Does what is due, and applies the effects that send frames. */
        void end();

        /** Follows the flush of the frames. Returns the nanoseconds until the next turn, or {@code Long.MAX_VALUE}. */
        long flushed();

        /** Fails the callers whose commands have run. Is called once, and must not rely on the core's state. */
        void stopped();
    }

    /** A caller's input. */
    public interface Command extends Runnable {

        /** Is called on any thread if the host has stopped before the command ran to its end. */
        default void reject() {}
    }

    private final Core core;
    private final StoreView store;
    private final Scheduler eventLoop;
    private final Environment environment;
    private final Consumer<Runnable> cork;
    private final Consumer<List<Input.Write>> writer;
    private final Consumer<Throwable> stopNode;

    private final Queue<Runnable> results = new ConcurrentLinkedQueue<>();
    private final Queue<Command> commands = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final Disposable.Swap timer = Disposables.swap();
    private @Nullable Long timerAt;
    private Time now;

    /** Whether the last turn has left work for the timer. */
    private boolean isBacklogged;

    private boolean isWriting;
    private volatile boolean isStopped;

    CoreHost(
            Core core,
            StoreView store,
            Scheduler eventLoop,
            Environment environment,
            Consumer<Runnable> cork,
            Consumer<List<Input.Write>> writer,
            Consumer<Throwable> stopNode) {
        this.core = core;
        this.store = store;
        this.eventLoop = eventLoop;
        this.environment = environment;
        this.cork = cork;
        this.writer = writer;
        this.stopNode = stopNode;
        this.now = environment.now();
    }

    /** Thread-safe. */
    public void submit(Command command) {
        commands.add(command);
        wake();
    }

    /** Queues the result of something that the core has begun. A stopped host drops it. Thread-safe. */
    public void post(Runnable result) {
        if (!isStopped) {
            results.add(result);
            wake();
        }
    }

    /** Schedules a turn unless one is pending. Thread-safe. */
    public void wake() {
        try {
            if (!isStopped && !isScheduled.get() && isScheduled.compareAndSet(false, true)) {
                eventLoop.schedule(() -> {
                    isScheduled.set(false);
                    if (!isBacklogged) {
                        turn();
                    }
                });
            }
        } catch (RejectedExecutionException disposed) {
            isStopped = true;
        }
        if (isStopped) {
            rejectCommands();
        }
    }

    /** Sets the timer, unless it fires sooner. Even without a delay, the sockets go first. */
    public void wakeAfter(long since, long delay) {
        long at = since + delay;
        if (delay != Long.MAX_VALUE && (timerAt == null || at - timerAt < 0) && !isStopped) {
            timerAt = at;
            Runnable due = () -> {
                timerAt = null;
                timer.replace(null); // disposing a running task may interrupt it
                turn();
            };
            timer.update(
                    eventLoop.schedule(due, Math.max(1, at - environment.nanos().getAsLong()), NANOSECONDS));
        }
    }

    /** Takes a turn now, with one more result. Must not be called within a step or a turn. */
    public void turn(Runnable result) {
        results.add(result);
        turn();
    }

    /** Takes a turn now. Must not be called within a step or a turn. */
    public void turn() {
        guard(() -> {
            SortedTree<Siblings> entries = store.entries();
            now = environment.now(); // not before the entries were seen
            cork.accept(() -> step(entries));
            long delay = core.flushed();
            wakeAfter(now.nanos(), isBacklogged ? 0 : delay);
        });
    }

    private void step(SortedTree<Siblings> entries) {
        synchronized (core) {
            isBacklogged = !core.begin(entries, now);
            if (isBacklogged) {
                return;
            }
            while (!results.isEmpty()) {
                results.remove().run();
            }
            int taken = 0;
            for (; taken < COMMANDS_PER_TURN && !commands.isEmpty() && core.acceptsCommands(); taken++) {
                commands.element().run();
                commands.poll(); // only now, so that one that throws is rejected
            }
            isBacklogged = taken == COMMANDS_PER_TURN;
            core.end();
        }
    }

    /** Runs code that uses the core, under the policy for exceptions. Does nothing after the stop. */
    public void guard(Runnable use) {
        try {
            if (!isStopped) {
                use.run();
            }
        } catch (Throwable error) { // the event loop would only log it, and leave the callers waiting
            stopNode.accept(
                    new IllegalStateException("Failed to run " + core.getClass().getSimpleName(), error));
            stop();
        }
    }

    /** Returns the time of the current turn. */
    public Time now() {
        return now;
    }

    /** Thread-safe. */
    public SortedTree<Siblings> entries() {
        return store.entries();
    }

    /** Emits the entries within each step that changes them, except for the core's own writes. */
    public Flux<SortedTree<Siblings>> changes() {
        return store.versions(Schedulers.immediate()).filter(version -> !isWriting);
    }

    /** Applies writes before it returns, unless the node has handed over its state. Runs within a turn. */
    public void write(List<Input.Write> writes) {
        isWriting = true;
        writer.accept(writes);
        isWriting = false;
    }

    public boolean hasResults() {
        return !results.isEmpty();
    }

    public boolean hasCommands() {
        return !commands.isEmpty();
    }

    /** Thread-safe. */
    public boolean isStopped() {
        return isStopped;
    }

    /** Ends the turns, and fails all present and future callers. */
    public void stop() {
        isStopped = true;
        results.clear();
        if (!timer.isDisposed()) {
            timer.dispose();
            core.stopped();
        }
        rejectCommands();
    }

    private void rejectCommands() {
        for (Command command = commands.poll(); command != null; command = commands.poll()) {
            command.reject();
        }
    }
}
