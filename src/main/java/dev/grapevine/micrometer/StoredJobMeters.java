package dev.grapevine.micrometer;

import dev.grapevine.queue.QueueStats;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;

/** Meters of the cluster's enqueued jobs in one queue, or in all the queues that are tagged {@code other}. */
final class StoredJobMeters {

    /** By queue, so that queues that share a tag add up. Only queues that hold jobs have an entry. */
    private final Map<String, QueueStats> latest = new ConcurrentHashMap<>();

    void changed(QueueStats stats) {
        if (stats.waiting() + stats.delayed() + stats.retrying() + stats.dead() == 0) {
            latest.remove(stats.queue());
        } else {
            latest.put(stats.queue(), stats);
        }
    }

    private long sum(ToLongFunction<QueueStats> count) {
        return latest.values().stream().mapToLong(count).sum();
    }

    /** Never negative, although the job's time comes from another member's clock. */
    private double oldestAge(Clock clock) {
        long now = clock.wallTime();
        return latest.values().stream()
                        .flatMap(stats -> stats.waitingSince().stream())
                        .mapToLong(since -> now - since.toEpochMilli())
                        .reduce(0, Math::max)
                / 1000.0;
    }

    void bindTo(MeterRegistry registry, Tags tags) {
        bindCount(registry, tags.and("state", "waiting"), QueueStats::waiting);
        bindCount(registry, tags.and("state", "delayed"), QueueStats::delayed);
        bindCount(registry, tags.and("state", "retrying"), QueueStats::retrying);
        bindCount(registry, tags.and("state", "dead"), QueueStats::dead);
        Gauge.builder("grapevine.jobs.running", this, meters -> meters.sum(QueueStats::running))
                .tags(tags)
                .description("The waiting jobs in the whole cluster that are at a worker")
                .register(registry);
        Gauge.builder("grapevine.jobs.stored.bytes", this, meters -> meters.sum(QueueStats::bytes))
                .tags(tags)
                .baseUnit("bytes")
                .description("Heap used by the enqueued jobs and dead letters, as counted against the queue's capacity")
                .register(registry);
        Clock clock = registry.config().clock();
        Gauge.builder("grapevine.jobs.oldest.age", this, meters -> meters.oldestAge(clock))
                .tags(tags)
                .baseUnit("seconds")
                .description("Time since the oldest waiting job in the cluster became due; 0 if none is waiting")
                .register(registry);
    }

    private void bindCount(MeterRegistry registry, Tags tags, ToLongFunction<QueueStats> count) {
        Gauge.builder("grapevine.jobs.stored", this, meters -> meters.sum(count))
                .tags(tags)
                .description("Enqueued jobs in the whole cluster; every member reports the same jobs")
                .register(registry);
    }
}
