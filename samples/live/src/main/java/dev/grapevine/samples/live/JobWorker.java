package dev.grapevine.samples.live;

import dev.grapevine.queue.Job;
import dev.grapevine.spring.handler.GrapevineWorker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Mono;

/** Runs the jobs of any instance, two at a time, and keeps its latest attempts for the page. */
@Component
class JobWorker {

    private static final Duration JOB_DURATION = Duration.ofSeconds(4);
    private static final int HISTORY_SIZE = 6;

    /** An attempt as sent to the page. It starts and is due to end at the given epoch milliseconds. */
    record Attempt(String sender, long number, int attempt, long start, long end, boolean done) {

        Attempt finished() {
            return new Attempt(sender, number, attempt, start, end, true);
        }
    }

    private final List<Attempt> attempts = new ArrayList<>();

    @GrapevineWorker(value = Jobs.QUEUE, concurrency = "2")
    Mono<Void> run(Job<Jobs.Task> job) {
        Attempt attempt = begin(job);
        return Mono.delay(JOB_DURATION).doOnNext(elapsed -> finish(attempt)).then();
    }

    /** Returns the latest attempts, newest first. */
    synchronized List<Attempt> attempts() {
        return List.copyOf(attempts);
    }

    private synchronized Attempt begin(Job<Jobs.Task> job) {
        long now = System.currentTimeMillis();
        Attempt attempt = new Attempt(
                job.value().sender(), job.value().number(), job.attempt(), now, now + JOB_DURATION.toMillis(), false);
        attempts.add(0, attempt);
        if (attempts.size() > HISTORY_SIZE) {
            attempts.remove(HISTORY_SIZE);
        }
        return attempt;
    }

    private synchronized void finish(Attempt attempt) {
        attempts.replaceAll(each -> each.equals(attempt) ? each.finished() : each);
    }
}
