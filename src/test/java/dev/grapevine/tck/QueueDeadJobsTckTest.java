package dev.grapevine.tck;

import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.WorkQueue;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Mono;

/** {@code WorkQueue.deadJobs()}, after the wanted number of jobs have failed. */
@Test
public class QueueDeadJobsTckTest extends NodeTck<DeadJob<String>> {

    @Override
    public long maxElementsFromPublisher() {
        return 100;
    }

    @Override
    public Publisher<DeadJob<String>> createPublisher(long elements) {
        WorkQueue<String> queue = QueueTck.failingQueue(node());
        Mono.when(queue.newDeadJobs().take(elements), queue.enqueueAll(QueueTck.jobs(elements)))
                .block(PATIENCE);
        return queue.deadJobs();
    }
}
