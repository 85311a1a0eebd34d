package dev.grapevine.micrometer;

import dev.grapevine.request.CallOutcome;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToLongFunction;

/** Meters of the jobs of one queue, or of all the queues that are tagged {@code other}. */
final class QueueMeters implements MetersByName.Group {

    private record Backlog(long jobs, long bytes) {}

    final StoredJobMeters stored = new StoredJobMeters();

    private final OutcomeTimers latency =
            new OutcomeTimers("grapevine.jobs", "Time from sending a job until it ends, including all attempts");
    private final LongAdder retries = new LongAdder();
    private final LongAdder deadLetters = new LongAdder();
    private final LongAdder expired = new LongAdder();

    /** By queue, so that queues that share a tag add up. Only queues with unfinished jobs have an entry. */
    private final Map<String, Backlog> backlogs = new ConcurrentHashMap<>();

    void ended(CallOutcome outcome, long nanos) {
        latency.record(outcome, nanos);
        if (outcome != CallOutcome.SUCCESS && outcome != CallOutcome.CANCELLED) {
            deadLetters.increment();
        }
    }

    void retried() {
        retries.increment();
    }

    void expired() {
        expired.increment();
    }

    void backlogChanged(String queue, long jobs, long bytes) {
        if (jobs == 0) {
            backlogs.remove(queue);
        } else {
            backlogs.put(queue, new Backlog(jobs, bytes));
        }
    }

    private long backlog(ToLongFunction<Backlog> size) {
        return backlogs.values().stream().mapToLong(size).sum();
    }

    @Override
    public void bindTo(MeterRegistry registry, Tags tags) {
        latency.bindTo(registry, tags);
        stored.bindTo(registry, tags);
        Gauge.builder("grapevine.jobs.backlog", this, meters -> meters.backlog(Backlog::jobs))
                .tags(tags)
                .description("Jobs that this member has sent and that are waiting or running")
                .register(registry);
        Gauge.builder("grapevine.jobs.backlog.bytes", this, meters -> meters.backlog(Backlog::bytes))
                .tags(tags)
                .baseUnit("bytes")
                .description("Size of the unfinished jobs, as counted against the limit of the backlog")
                .register(registry);
        FunctionCounter.builder("grapevine.jobs.retries", retries, LongAdder::sum)
                .tags(tags)
                .description("Failed attempts that are followed by another")
                .register(registry);
        FunctionCounter.builder("grapevine.jobs.dead.letters", deadLetters, LongAdder::sum)
                .tags(tags)
                .description("Jobs that were given up")
                .register(registry);
        FunctionCounter.builder("grapevine.jobs.dead.letters.expired", expired, LongAdder::sum)
                .tags(tags)
                .description("Dead letters that this member has deleted at the end of their retention")
                .register(registry);
    }
}
