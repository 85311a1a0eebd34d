package dev.grapevine.tck;

import dev.grapevine.Grapevine;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.DeadLetterException;
import dev.grapevine.queue.WorkQueue;
import org.reactivestreams.Publisher;

/** {@code WorkQueue.deadLetters()}: after the subscription the wanted number of jobs fail, and then the node stops. */
public class QueueDeadLettersTckTest extends QueueTck {

    @Override
    public Publisher<DeadLetter<String>> createPublisher(long elements) {
        Grapevine node = node();
        WorkQueue<String> queue = failingQueue(node);
        Publisher<DeadLetter<String>> deadLetters = queue.deadLetters();
        return subscriber -> {
            deadLetters.subscribe(subscriber);
            jobs(elements)
                    .concatMap(job -> queue.send(job).onErrorComplete(DeadLetterException.class))
                    .then(node.stop())
                    .onErrorComplete()
                    .subscribe();
        };
    }
}
