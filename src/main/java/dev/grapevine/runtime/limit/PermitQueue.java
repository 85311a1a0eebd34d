package dev.grapevine.runtime.limit;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/**
 * A node's callers that wait for permits. Each reserves one, but a permit that falls due goes to its key's first caller.
 * After a cancellation the others thus move up, and the last permit is left over. The owner takes that back only if it is
 * the key's last, since it would otherwise give the same moment to two callers. If not, it is kept for a later caller.
 * Thread-safe.
 */
final class PermitQueue {

    /** Limits the callers, and apart from those the spare permits. */
    static final int MAX_WAITING = 65_536;

    /** @param giveBack given the nanoseconds since the reservation, emits whether the owner has taken the permit back */
    record Reservation(long waitNanos, LongFunction<Mono<Boolean>> giveBack) {}

    private record Permit(String key, long number, Reservation reservation, long reservedAt, Disposable.Swap timer) {

        static final Comparator<Permit> ORDER =
                Comparator.comparingLong(Permit::dueAt).thenComparingLong(Permit::number);

        long dueAt() {
            return reservedAt + reservation.waitNanos;
        }
    }

    /** There are as many permits as callers, once all reservations have been answered. */
    private static final class Line {
        final NavigableMap<Long, MonoSink<Void>> callers = new TreeMap<>();
        final NavigableSet<Permit> permits = new TreeSet<>(Permit.ORDER);
        final NavigableSet<Permit> spares = new TreeSet<>(Permit.ORDER);
        int reserving;
    }

    private final BucketScheduler scheduler;
    private final Map<String, Line> lines = new HashMap<>();
    private long lastNumber;
    private int waiting;
    private int spares;

    PermitQueue(BucketScheduler scheduler) {
        this.scheduler = scheduler;
    }

    Mono<Void> await(String key, long maxWait, Mono<Reservation> reservation) {
        return Mono.create(sink -> {
            long number;
            boolean hasSpare;
            synchronized (this) {
                if (waiting == MAX_WAITING) {
                    throw new IllegalStateException("Cannot wait for a permit: " + MAX_WAITING
                            + " callers are waiting on this node. Limit their concurrency");
                }
                waiting++;
                number = ++lastNumber;
                Line line = line(key);
                line.callers.put(number, sink);
                hasSpare = !line.spares.isEmpty() && line.spares.first().dueAt() - scheduler.now() <= maxWait;
                if (hasSpare) {
                    line.permits.add(line.spares.pollFirst());
                    spares--;
                } else {
                    line.reserving++;
                }
            }
            sink.onCancel(() -> update(key, line -> number, cancelled -> {}));
            if (!hasSpare) {
                reservation.subscribe(
                        reserved -> reserved(key, number, reserved), error -> refused(key, number, error));
            }
        });
    }

    private Line line(String key) {
        return lines.computeIfAbsent(key, first -> new Line());
    }

    private void reserved(String key, long number, Reservation reservation) {
        Permit permit = new Permit(key, number, reservation, scheduler.now(), Disposables.swap());
        update(
                key,
                line -> {
                    line.reserving--;
                    if (reservation.waitNanos == 0 && line.permits.isEmpty() && line.callers.containsKey(number)) {
                        permit.timer.dispose();
                        return number;
                    }
                    line.permits.add(permit);
                    return null;
                },
                MonoSink::success);
        if (!permit.timer.isDisposed()) {
            permit.timer.update(scheduler
                    .delay(reservation.waitNanos)
                    .subscribe(null, stopped -> due(permit, stopped), () -> due(permit, null)));
        }
    }

    /** The caller may already have had an earlier permit. The last in line then lacks one. */
    private void refused(String key, long number, Throwable error) {
        update(
                key,
                line -> {
                    line.reserving--;
                    if (line.permits.size() + line.reserving >= line.callers.size()) {
                        return null;
                    }
                    return line.callers.containsKey(number) ? Long.valueOf(number) : line.callers.lastKey();
                },
                caller -> caller.error(error));
    }

    private void due(Permit permit, @Nullable Throwable error) {
        permit.timer.dispose(); // it may be on its way to the owner
        update(
                permit.key,
                line -> {
                    spares -= line.spares.remove(permit) ? 1 : 0;
                    return line.permits.remove(permit) ? line.callers.firstKey() : null;
                },
                caller -> {
                    if (error == null) {
                        caller.success();
                    } else {
                        caller.error(error);
                    }
                });
    }

    private interface Change {
        /** Returns the number of the caller whose wait has ended, if any. */
        @Nullable Long apply(Line line);
    }

    /** Changes a line under the lock, and then signals the caller and offers a surplus permit to its owner. */
    private void update(String key, Change change, Consumer<MonoSink<Void>> signal) {
        MonoSink<Void> caller;
        Permit surplus;
        synchronized (this) {
            Line line = line(key);
            Long number = change.apply(line);
            caller = number == null ? null : line.callers.remove(number);
            waiting -= caller == null ? 0 : 1;
            surplus = line.permits.size() > line.callers.size() ? line.permits.pollLast() : null;
            if (line.callers.isEmpty() && line.spares.isEmpty() && line.reserving == 0) {
                lines.remove(key);
            }
        }
        if (surplus != null) {
            surplus.reservation
                    .giveBack
                    .apply(scheduler.now() - surplus.reservedAt)
                    .subscribe(isReturned -> offered(surplus, isReturned));
        }
        if (caller != null) {
            signal.accept(caller);
        }
    }

    private synchronized void offered(Permit permit, boolean isReturned) {
        if (isReturned || spares == MAX_WAITING || permit.timer.isDisposed()) {
            permit.timer.dispose();
        } else {
            line(permit.key).spares.add(permit);
            spares++;
        }
    }
}
