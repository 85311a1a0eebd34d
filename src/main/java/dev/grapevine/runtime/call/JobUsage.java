package dev.grapevine.runtime.call;

import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.jobs.JobCounts;
import dev.grapevine.queue.BacklogFullException;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.runtime.ingress.StateBudget;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The counts of the enqueued jobs, and their limits. Updated on the event loop; read and reserved from any thread. */
final class JobUsage {

    private static final long REPORT_NANOS = 250_000_000L;

    private record Stats(
            String queue,
            long waiting,
            long running,
            long delayed,
            long retrying,
            long failing,
            long dead,
            long bytes,
            Optional<Instant> waitingSince)
            implements QueueStats {}

    private final long maxBytes;
    private final StateBudget budget;
    private final GrapevineObserver observer;
    private final Map<String, QueueStats> queues = new ConcurrentHashMap<>();

    /** The stored jobs, and those that are on their way to the store. */
    private final QueueCapacity jobs = new QueueCapacity();

    /** The stored and reserved bytes of all queues. */
    private final AtomicLong total = new AtomicLong();

    private Map<String, Long> running = Map.of();
    private final Map<String, QueueStats> unreported = new LinkedHashMap<>();
    private @Nullable Long reportedAt;

    JobUsage(long maxBytes, StateBudget budget, GrapevineObserver observer) {
        this.budget = budget;
        this.maxBytes = maxBytes;
        this.observer = observer;
    }

    QueueStats of(String queue) {
        QueueStats stats = queues.get(queue);
        return stats != null ? stats : empty(queue);
    }

    List<QueueStats> all() {
        return queues.values().stream()
                .sorted(Comparator.comparing(QueueStats::queue))
                .toList();
    }

    /** Returns whether a job stays within all limits. A share above 1 also exceeds the state budget, by a quarter as much. */
    boolean fits(String queue, long size, long capacity, double share) {
        long excess = (long) (Math.max(0, share - 1) * budget.configured() / 4);
        return budget.fits(size - excess)
                && jobs.fits(queue, size, (long) (limit(capacity) * share))
                && total.get() + size <= maxBytes * share;
    }

    /** One queue leaves a tenth of the total to the others. */
    private long limit(long capacity) {
        return Math.min(capacity, maxBytes / 10 * 9);
    }

    BacklogFullException full(String queue, long size, long capacity, String circumstance) {
        if (!budget.fits(size)) {
            return new BacklogFullException("Cannot enqueue a job in queue '" + queue + "': " + budget.refuse());
        }
        long used = jobs.used(queue);
        String full = "Queue '" + queue + "' is full" + circumstance + ". ";
        if ((double) used / limit(capacity) >= (double) total.get() / maxBytes) {
            String setting =
                    limit(capacity) == capacity ? "QueueOptions.withCapacityBytes" : "its share of the heap, -Xmx";
            return new BacklogFullException(full + "Its jobs take " + used + " of " + limit(capacity) + " bytes ("
                    + setting + "). It has " + counts(of(queue)));
        }
        QueueStats largest = queues.values().stream()
                .max(Comparator.comparingLong(QueueStats::bytes))
                .orElse(of(queue));
        return new BacklogFullException(full + "The jobs of all queues take " + total.get() + " of " + maxBytes
                + " bytes (a quarter of the heap, -Xmx). The largest, '" + largest.queue() + "', has "
                + counts(largest));
    }

    private static String counts(QueueStats stats) {
        return stats.waiting() + " waiting, " + stats.delayed() + " delayed, " + stats.retrying() + " retrying and "
                + stats.dead() + " dead jobs";
    }

    /** Counts bytes against all limits, or with a negative number releases them. */
    void reserve(String queue, long bytes) {
        jobs.add(queue, bytes);
        total.addAndGet(bytes);
        budget.addJobs(bytes);
    }

    void update(JobCounts counts) {
        Optional<Instant> since =
                counts.waiting() == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(counts.oldestDueAt()));
        QueueStats stats = new Stats(
                counts.queue(),
                counts.waiting(),
                running(counts.queue(), counts.waiting()),
                counts.delayed(),
                counts.retrying(),
                counts.failing(),
                counts.dead(),
                counts.bytes(),
                since);
        QueueStats before = counts.bytes() == 0 ? queues.remove(counts.queue()) : queues.put(counts.queue(), stats);
        reserve(counts.queue(), counts.bytes() - (before == null ? 0 : before.bytes()));
        unreported.put(counts.queue(), stats);
    }

    /** Takes the numbers of running jobs by queue, and returns whether there is a change to report. */
    boolean updateRunning(Map<String, Long> counts) {
        running = counts;
        for (QueueStats stats : queues.values()) {
            if (stats.running() != running(stats.queue(), stats.waiting())) {
                long since = stats.waitingSince().map(Instant::toEpochMilli).orElse(0L);
                update(new JobCounts(
                        stats.queue(),
                        stats.waiting(),
                        stats.delayed(),
                        stats.retrying(),
                        stats.failing(),
                        stats.dead(),
                        stats.bytes(),
                        since));
            }
        }
        return !unreported.isEmpty();
    }

    /** The workers' counts may be older than the replica. */
    private long running(String queue, long due) {
        return Math.min(due, running.getOrDefault(queue, 0L));
    }

    /** Reports every queue as empty, since an observer may outlive the node and serve the next one. */
    void close() {
        unreported.putAll(queues);
        unreported.keySet().forEach(queue -> observer.storedJobsChanged(empty(queue)));
        unreported.clear();
    }

    private static QueueStats empty(String queue) {
        return new Stats(queue, 0, 0, 0, 0, 0, 0, 0, Optional.empty());
    }

    /** Notifies the observer of changes, and returns the nanoseconds until it is to be called again. */
    long report(long now) {
        if (!unreported.isEmpty() && (reportedAt == null || now - reportedAt >= REPORT_NANOS)) {
            reportedAt = now;
            unreported.values().forEach(observer::storedJobsChanged);
            unreported.clear();
        }
        return unreported.isEmpty() || reportedAt == null ? Long.MAX_VALUE : reportedAt + REPORT_NANOS - now;
    }
}
