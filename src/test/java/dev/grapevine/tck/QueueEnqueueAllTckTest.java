package dev.grapevine.tck;

import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.WorkQueue;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Flux;

/** The ids that {@code WorkQueue.enqueueAll()} emits. */
@Test
public class QueueEnqueueAllTckTest extends NodeTck<String> {

    @Override
    public Publisher<String> createPublisher(long elements) {
        return queue().enqueueAll(QueueTck.jobs(elements));
    }

    @Override
    public Publisher<String> createFailedPublisher() {
        return queue().enqueueAll(Flux.error(new IllegalStateException("source")));
    }

    private WorkQueue<String> queue() {
        return node().queue("q", Codecs.utf8());
    }
}
