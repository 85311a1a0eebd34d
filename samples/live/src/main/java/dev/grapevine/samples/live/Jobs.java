package dev.grapevine.samples.live;

import dev.grapevine.Grapevine;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.spring.GrapevineJson;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/** Sends jobs to a work queue. They stay in this instance's backlog until a {@link JobWorker} has finished them. */
@Component
class Jobs {

    static final String QUEUE = "tasks";

    private static final Logger LOG = LoggerFactory.getLogger(Jobs.class);

    /** The job that is sent to the queue. */
    record Task(long number) {}

    private final WorkQueue<Task> queue;
    private final AtomicLong numbers = new AtomicLong();

    Jobs(Grapevine grapevine, GrapevineJson json) {
        this.queue = grapevine.queue(QUEUE, json.codec(Task.class));
    }

    /** Subscribes here, because a job would be withdrawn if it were cancelled together with the HTTP request. */
    void submit(int count) {
        for (int i = 0; i < count; i++) {
            Task task = new Task(numbers.incrementAndGet());
            queue.send(task)
                    .subscribe(done -> {}, error -> LOG.warn("Job {} failed: {}", task.number(), error.getMessage()));
        }
    }

    long backlog() {
        return queue.backlog();
    }
}
