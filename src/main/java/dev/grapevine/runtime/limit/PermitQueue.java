package dev.grapevine.runtime.limit;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/**
 * A node's callers that wait for permits. Each reserves one, but a permit that falls due goes to its key's first caller.
 * After a cancellation the others thus move up, and the last permit is returned: the only one that the owner can give to
 * another caller without exceeding the limit. Thread-safe.
 */
final class PermitQueue {

    static final int MAX_WAITING = 65_536;

    /** @param giveBack returns the permit, given the nanoseconds since its reservation */
    record Reservation(long waitNanos, LongFunction<Mono<?>> giveBack) {}

    private record Permit(long number, Reservation reservation, long reservedAt, Disposable.Swap timer) {
        long dueAt() {
            return reservedAt + reservation.waitNanos;
        }
    }

    /** There are never more permits than callers, and never fewer once all reservations have been answered. */
    private static final class Line {
        final String key;
        final NavigableMap<Long, MonoSink<Void>> callers = new TreeMap<>();
        final NavigableSet<Permit> permits =
                new TreeSet<>(Comparator.comparingLong(Permit::dueAt).thenComparingLong(Permit::number));
        int reserving;

        Line(String key) {
            this.key = key;
        }
    }

    private final BucketScheduler scheduler;
    private final Map<String, Line> lines = new HashMap<>();
    private long lastNumber;
    private int waiting;

    PermitQueue(BucketScheduler scheduler) {
        this.scheduler = scheduler;
    }

    Mono<Void> await(String key, Mono<Reservation> reservation) {
        return Mono.create(sink -> {
            Line line;
            long number;
            synchronized (this) {
                if (waiting == MAX_WAITING) {
                    throw new IllegalStateException("Cannot wait for a permit: " + MAX_WAITING
                            + " callers are waiting on this node. Limit their concurrency");
                }
                waiting++;
                number = ++lastNumber;
                line = lines.computeIfAbsent(key, Line::new);
                line.callers.put(number, sink);
                line.reserving++;
            }
            sink.onCancel(() -> {
                remove(line, number);
                returnSurplus(line);
            });
            reservation.subscribe(reserved -> reserved(line, number, reserved), error -> refused(line, number, error));
        });
    }

    private void reserved(Line line, long number, Reservation reservation) {
        Permit permit = new Permit(number, reservation, scheduler.now(), Disposables.swap());
        MonoSink<Void> caller;
        synchronized (this) {
            line.reserving--;
            caller = reservation.waitNanos == 0 && line.permits.isEmpty() ? remove(line, number) : null;
            if (caller == null) {
                line.permits.add(permit);
            }
        }
        if (caller != null) {
            caller.success();
            return;
        }
        returnSurplus(line);
        permit.timer.update(scheduler
                .delay(reservation.waitNanos)
                .subscribe(null, stopped -> due(line, permit, stopped), () -> due(line, permit, null)));
    }

    /** The caller may already have had an earlier permit. The last in line then lacks one. */
    private void refused(Line line, long number, Throwable error) {
        MonoSink<Void> caller;
        synchronized (this) {
            line.reserving--;
            boolean isShort = line.permits.size() + line.reserving < line.callers.size();
            caller = remove(line, !isShort ? 0 : line.callers.containsKey(number) ? number : line.callers.lastKey());
        }
        if (caller != null) {
            caller.error(error);
        }
    }

    private void due(Line line, Permit permit, @Nullable Throwable error) {
        MonoSink<Void> caller;
        synchronized (this) {
            caller = line.permits.remove(permit) && !line.callers.isEmpty()
                    ? remove(line, line.callers.firstKey())
                    : null;
        }
        if (caller != null && error == null) {
            caller.success();
        } else if (caller != null) {
            caller.error(error);
        }
    }

    private synchronized @Nullable MonoSink<Void> remove(Line line, long number) {
        MonoSink<Void> caller = line.callers.remove(number);
        waiting -= caller == null ? 0 : 1;
        if (line.callers.isEmpty()) {
            lines.remove(line.key, line);
        }
        return caller;
    }

    private void returnSurplus(Line line) {
        Permit last;
        synchronized (this) {
            last = line.permits.size() > line.callers.size() ? line.permits.pollLast() : null;
        }
        if (last != null) {
            last.timer.dispose();
            last.reservation.giveBack.apply(scheduler.now() - last.reservedAt).subscribe();
        }
    }
}
