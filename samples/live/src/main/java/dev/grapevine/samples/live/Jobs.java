package dev.grapevine.samples.live;

import dev.grapevine.Grapevine;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.spring.GrapevineJson;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Enqueues jobs. The cluster stores them until a {@link JobWorker} has finished them, even if this instance dies. */
@Component
class Jobs {

    static final String QUEUE = "tasks";

    /** A job, numbered by the instance that enqueued it. */
    record Task(String sender, long number) {}

    private final Grapevine grapevine;
    private final WorkQueue<Task> queue;
    private final AtomicLong numbers = new AtomicLong();

    Jobs(Grapevine grapevine, GrapevineJson json) {
        this.grapevine = grapevine;
        this.queue = grapevine.queue(QUEUE, json.codec(Task.class));
    }

    /** Completes once a second instance has the jobs. */
    Mono<Void> enqueue(int count) {
        return Flux.range(0, count)
                .map(index -> new Task(grapevine.self().name(), numbers.incrementAndGet()))
                .flatMap(queue::enqueue)
                .then();
    }

    /** Returns the number of unfinished jobs in the whole cluster, according to this instance's replica. */
    long unfinished() {
        QueueStats stats = queue.stats();
        return stats.waiting() + stats.retrying();
    }
}
