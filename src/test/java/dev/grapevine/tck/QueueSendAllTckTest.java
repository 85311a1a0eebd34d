package dev.grapevine.tck;

import dev.grapevine.queue.DeadLetter;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;

/** The stream that {@code WorkQueue.sendAll()} returns. */
public class QueueSendAllTckTest extends QueueTck {

    @Override
    public Publisher<DeadLetter<String>> createPublisher(long elements) {
        return failingQueue(node()).sendAll(jobs(elements));
    }

    @Override
    public Publisher<DeadLetter<String>> createFailedPublisher() {
        return failingQueue(node()).sendAll(Flux.error(new IllegalStateException("source")));
    }
}
