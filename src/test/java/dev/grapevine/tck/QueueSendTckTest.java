package dev.grapevine.tck;

import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.WorkQueue;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Mono;

/** {@code WorkQueue.send()}, which completes without an element, or fails for a dead letter. */
@Test
public class QueueSendTckTest extends NodeTck<Void> {

    @Override
    public long maxElementsFromPublisher() {
        return 0;
    }

    @Override
    public Publisher<Void> createPublisher(long elements) {
        WorkQueue<String> queue = node().queue("q", Codecs.utf8());
        queue.work(job -> Mono.empty()).block(PATIENCE);
        return queue.send("v");
    }

    @Override
    public Publisher<Void> createFailedPublisher() {
        return QueueTck.failingQueue(node()).send("v");
    }
}
