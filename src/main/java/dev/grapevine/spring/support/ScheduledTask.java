package dev.grapevine.spring.support;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.ScheduledRun.Status;
import dev.grapevine.lease.TaskOptions;
import dev.grapevine.runtime.SystemEnvironment;
import dev.grapevine.runtime.lease.LeaseRuntime;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;

/** A scheduled method, and the counts of the runs that this instance has reported. */
public final class ScheduledTask {

    private final String name;
    private final Schedule schedule;
    private final TaskOptions options;
    private final Leases leases;
    private final BiFunction<Lease, Instant, Publisher<?>> method;
    private final Map<Status, Long> runs = new ConcurrentHashMap<>();
    private final LongAdder skipped = new LongAdder();
    private volatile @Nullable Instant startedAt;

    public ScheduledTask(
            String name,
            Schedule schedule,
            TaskOptions options,
            Leases leases,
            BiFunction<Lease, Instant, Publisher<?>> method) {
        this.name = name;
        this.schedule = schedule;
        this.options = options;
        this.leases = leases;
        this.method = method;
    }

    public Disposable start() {
        startedAt = SystemEnvironment.wallClock().instant();
        return leases.schedule(name, schedule, options, method)
                .subscribe(this::count, error -> LoggerFactory.getLogger(ScheduledTask.class)
                        .error("The scheduled task '{}' no longer runs on this instance", name, error));
    }

    private void count(ScheduledRun run) {
        skipped.add(run.skipped());
        runs.merge(run.status(), 1L, Long::sum);
    }

    /** Returns how many runs in the cluster have failed since the last success. */
    public int failures() {
        return lastRun().map(ScheduledRun::failures).orElse(0);
    }

    public String name() {
        return name;
    }

    public long runs(Status status) {
        return runs.getOrDefault(status, 0L);
    }

    public long skipped() {
        return skipped.sum();
    }

    public Optional<ScheduledRun> lastRun() {
        return leases.lastRun(name);
    }

    /** Returns the first planned time that has not been run, which is in the past while the task is held up. */
    public Optional<Instant> nextRun() {
        return nextRun(SystemEnvironment.wallClock().instant());
    }

    public Optional<Instant> nextRun(Instant now) {
        Instant from = Objects.requireNonNullElse(startedAt, now);
        if (schedule.countsFromEnd()) {
            return lastRun().map(run -> schedule.next(earliestEnd(run, now))).orElse(Optional.of(from));
        }
        return schedule.next(
                lastRun().map(ScheduledRun::planned).filter(from::isBefore).orElse(from));
    }

    /** Follows the clock while a run lasts, until that counts as hanging and the task becomes overdue. */
    private static Instant earliestEnd(ScheduledRun run, Instant now) {
        if (run.status() != Status.RUNNING) {
            return run.ended().orElse(run.started());
        }
        Instant limit = run.started().plus(LeaseRuntime.LONGEST_DELAYED_RUN);
        return now.isBefore(limit) ? now : limit;
    }
}
