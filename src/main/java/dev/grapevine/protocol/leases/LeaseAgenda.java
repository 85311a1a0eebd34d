package dev.grapevine.protocol.leases;

import dev.grapevine.protocol.leases.LeaseCore.Outcome;
import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.protocol.step.Time;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The time and the effects of the current step, and the timers and confirmations that later steps continue. */
final class LeaseAgenda {

    /** Beyond this many shared confirmations of a quorum, callers wait for the next. */
    private static final int MAX_IN_FLIGHT = 8;

    /** New claims wait while a quorum has this many callers, so that a burst cannot make all confirmations time out. */
    private static final int MAX_CALLERS = 512;

    /** Runs one action in the first step at or after its time. */
    final class Timer {
        private @Nullable Due due;

        /** Replaces the pending action. */
        void set(long delay, Runnable action) {
            cancel();
            due = new Due(nanos() - origin + delay, ++lastTimer, action);
            timers.add(due);
        }

        /** Runs the action early, unless it has run. */
        void runNow() {
            if (due != null && timers.remove(due)) {
                due.action.run();
            }
        }

        void cancel() {
            if (due != null) {
                timers.remove(due);
                due = null;
            }
        }
    }

    private record Due(long at, long order, Runnable action) {}

    /** The callers that will share a quorum's next confirmation. */
    private static final class Batch {
        final List<Consumer<Outcome>> callers = new ArrayList<>();
        final Queue<Runnable> deferred = new ArrayDeque<>();
        boolean reads;
        int inFlight;
        int unanswered;
    }

    private final NavigableSet<Due> timers =
            new TreeSet<>(Comparator.comparingLong(Due::at).thenComparingLong(Due::order));
    private final Map<Quorum, Batch> batches = new EnumMap<>(Quorum.class);
    private final Map<Long, Consumer<Outcome>> confirmations = new HashMap<>();
    private final Map<ClaimKey, LeaseEffect.Write> writes = new LinkedHashMap<>();
    private final List<LeaseEffect> effects = new ArrayList<>();
    private final long origin;

    Time now;

    /** This member's {@link ContentionDelay} in partial-view mode, where a confirmation dials its quorum. */
    @Nullable Duration contentionDelay;

    private long lastTimer;
    private long lastConfirmation;

    LeaseAgenda(Time now) {
        this.now = now;
        this.origin = now.nanos();
    }

    long nanos() {
        return now.nanos();
    }

    Timer timer() {
        return new Timer();
    }

    long untilTimer() {
        return timers.isEmpty() ? Long.MAX_VALUE : timers.first().at - (nanos() - origin);
    }

    void write(LeaseEffect.Write write) {
        writes.put(write.key(), write);
    }

    void emit(LeaseEffect effect) {
        effects.add(effect);
    }

    private Batch batch(Quorum quorum) {
        return batches.computeIfAbsent(quorum, unused -> new Batch());
    }

    boolean hasCapacity(Quorum quorum) {
        return batch(quorum).unanswered < MAX_CALLERS;
    }

    /** Runs an action when the quorum {@link #hasCapacity} again. */
    void defer(Quorum quorum, Runnable action) {
        batch(quorum).deferred.add(action);
    }

    /** Confirms the writes so far, together with those of other callers. */
    void confirm(Quorum quorum, boolean reads, Consumer<Outcome> caller) {
        Batch batch = batch(quorum);
        batch.unanswered++;
        batch.callers.add(caller);
        batch.reads |= reads;
    }

    /** Confirms the writes so far, regardless of the confirmations in flight. */
    void confirmNow(Quorum quorum, boolean reads, long timeout, Consumer<Outcome> caller) {
        confirmations.put(++lastConfirmation, caller);
        emit(new LeaseEffect.Confirm(lastConfirmation, quorum, reads, timeout));
    }

    /** Returns how many confirmations have been started. */
    long confirmations() {
        return lastConfirmation;
    }

    void confirmed(long id, Outcome outcome) {
        Objects.requireNonNull(confirmations.remove(id)).accept(outcome);
    }

    /** Runs the due timers, and returns the last write of each key, followed by the other effects. */
    List<LeaseEffect> endStep() {
        while (untilTimer() <= 0) {
            Objects.requireNonNull(timers.pollFirst()).action.run();
        }
        batches.forEach(this::start);
        List<LeaseEffect> step = new ArrayList<>(writes.values());
        step.addAll(effects);
        writes.keySet().removeIf(key -> true); // clear() takes as long as after the largest step
        effects.clear();
        return step;
    }

    private void start(Quorum quorum, Batch batch) {
        if (batch.callers.isEmpty() || batch.inFlight == MAX_IN_FLIGHT) {
            return;
        }
        List<Consumer<Outcome>> callers = List.copyOf(batch.callers);
        confirmNow(quorum, batch.reads, LeaseCore.CALL_NANOS, outcome -> {
            batch.inFlight--;
            callers.forEach(caller -> caller.accept(outcome));
            batch.unanswered -= callers.size();
            while (hasCapacity(quorum) && !batch.deferred.isEmpty()) {
                batch.deferred.remove().run();
            }
        });
        batch.inFlight++;
        batch.callers.clear();
        batch.reads = false;
    }
}
