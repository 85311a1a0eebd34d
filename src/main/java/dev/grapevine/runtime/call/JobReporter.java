package dev.grapevine.runtime.call;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.jobs.DeadEntry;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.request.CallOutcome;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports what happens to enqueued jobs to the log, the observer and the streams of dead letters. */
final class JobReporter {

    private static final Logger log = LoggerFactory.getLogger(JobReporter.class);

    private final CallContext context;
    private final Map<String, QueueState<?>> queues;
    private final LongSupplier wallMillis;

    /** For the queues that this member has not opened. */
    private final LogThrottle deadLetters = new LogThrottle();

    private final LogThrottle postponements = new LogThrottle();
    private final LogThrottle replacements = new LogThrottle();
    private final ExpiryLog expiries;
    private boolean hasReportedUnreadable;

    JobReporter(CallContext context, Map<String, QueueState<?>> queues, LongSupplier wallMillis) {
        this.context = context;
        this.queues = queues;
        this.wallMillis = wallMillis;
        this.expiries = new ExpiryLog(context);
    }

    boolean isOpen(String queue) {
        return queues.containsKey(queue);
    }

    void ended(String queue, CallOutcome outcome, long millis) {
        context.observer().jobEnded(queue, outcome, TimeUnit.MILLISECONDS.toNanos(Math.max(0, millis)));
    }

    void gaveUp(DeadEntry letter) {
        ended(letter.queue(), CallOutcome.REMOTE_FAILURE, wallMillis.getAsLong() - letter.enqueuedAt());
        QueueState<?> queue = queues.get(letter.queue());
        if (queue != null) {
            queue.giveUp(letter);
        }
        if ((queue == null ? deadLetters : queue.deadJobWarnings).occurred(context.now()) > 0) {
            log.warn(
                    "{}: stored job {} of queue '{}' as a dead letter (attempts: {}); the console and deadJobs() list them all: {}",
                    context.node().get(),
                    LogSanitizer.sanitize(letter.id()),
                    LogSanitizer.sanitize(letter.queue()),
                    letter.attempts(),
                    letter.error());
        }
    }

    void expired(List<DeadEntry> letters) {
        letters.forEach(letter -> context.observer().deadLetterExpired(letter.queue()));
        expiries.add(letters);
    }

    void replaced(DeadEntry letter) {
        long total = replacements.occurred(context.now());
        if (total > 0) {
            log.info(
                    "{}: a new job has replaced the dead letter {} of queue '{}' (replaced so far: {})",
                    context.node().get(),
                    LogSanitizer.sanitize(letter.id()),
                    LogSanitizer.sanitize(letter.queue()),
                    total);
        }
    }

    void stopped() {
        expiries.flush();
    }

    void postponed(String queue, String id, long millis) {
        if (postponements.occurred(context.now()) > 0) {
            log.warn(
                    "{}: job {} of queue '{}' waits {} s, because its workers keep shutting down while they run it."
                            + " Unless these are deploys, the job may be the cause; cancel(id) removes it",
                    context.node().get(),
                    LogSanitizer.sanitize(id),
                    LogSanitizer.sanitize(queue),
                    millis / 1_000);
        }
    }

    void adopting(Origin owner, int jobs) {
        log.info(
                "{}: adopting the enqueued jobs of {}, which is gone (jobs: {})",
                context.node().get(),
                owner,
                jobs);
    }

    void unreadable() {
        if (!hasReportedUnreadable) {
            hasReportedUnreadable = true;
            log.warn(
                    "{}: some enqueued jobs have the format of a later release, and are left to its members",
                    context.node().get());
        }
    }

    void lost(List<QueueStats> remaining) {
        for (QueueStats queue : remaining) {
            log.warn(
                    "{}: stopping without storage, and no member remains; queue '{}' loses up to {} enqueued jobs and {} dead letters",
                    context.node().get(),
                    LogSanitizer.sanitize(queue.queue()),
                    queue.waiting() + queue.delayed() + queue.retrying(),
                    queue.dead());
        }
    }
}
