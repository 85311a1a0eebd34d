package dev.grapevine.spring.handler;

import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.ScheduledRun.Status;
import dev.grapevine.spring.support.ScheduledTask;
import dev.grapevine.spring.support.ScheduledTasks;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Registers the meters of each scheduled method.
 *
 * <p>{@code grapevine.schedule.next} is in the past while the task is held up, or after a planned time was too late to
 * run.
 */
record ScheduleMeters(ScheduledTasks tasks) implements MeterBinder {

    @Override
    public void bindTo(MeterRegistry registry) {
        tasks.onEach(task -> {
            for (Status status : List.of(Status.SUCCEEDED, Status.FAILED, Status.INTERRUPTED)) {
                count(registry, task, status.name().toLowerCase(Locale.ROOT), same -> same.runs(status));
            }
            count(registry, task, "skipped", ScheduledTask::skipped);
            time(registry, task, "last", same -> same.lastRun().map(ScheduledRun::planned));
            time(registry, task, "next", ScheduledTask::nextRun);
            // In a deploy, the instance that counts an interruption may stop before it is scraped.
            Gauge.builder("grapevine.schedule.interrupted", task, ScheduleMeters::interrupted)
                    .tag("task", task.name())
                    .description("1 if a task's last run in the cluster was interrupted and not repeated")
                    .register(registry);
            Gauge.builder("grapevine.schedule.failures", task, ScheduledTask::failures)
                    .tag("task", task.name())
                    .description("Runs of a task that have failed in the cluster since its last success")
                    .register(registry);
        });
    }

    private static double interrupted(ScheduledTask task) {
        return task.lastRun().filter(run -> run.status() == Status.INTERRUPTED).isPresent() ? 1 : 0;
    }

    private static void count(
            MeterRegistry registry, ScheduledTask task, String outcome, ToDoubleFunction<ScheduledTask> count) {
        FunctionCounter.builder("grapevine.schedule.runs", task, count)
                .tags("task", task.name(), "outcome", outcome)
                .description("Planned times of a scheduled task, by the outcome that this instance reported")
                .register(registry);
    }

    private static void time(
            MeterRegistry registry, ScheduledTask task, String which, Function<ScheduledTask, Optional<Instant>> time) {
        ToDoubleFunction<ScheduledTask> millis = same ->
                time.apply(same).map(instant -> (double) instant.toEpochMilli()).orElse(Double.NaN);
        TimeGauge.builder("grapevine.schedule." + which, task, TimeUnit.MILLISECONDS, millis)
                .tag("task", task.name())
                .description("The planned time of a task's " + which + " run in the cluster, since the Unix epoch")
                .register(registry);
    }
}
