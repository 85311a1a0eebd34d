package dev.grapevine.tck;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.NonRetryableException;
import dev.grapevine.queue.WorkQueue;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The rules for a stream of dead letters. */
abstract class QueueTck extends NodeTck<DeadLetter<String>> {

    /** A queue whose worker turns every job into a dead letter. */
    static WorkQueue<String> failingQueue(Grapevine node) {
        WorkQueue<String> queue = node.queue("q", Codecs.utf8());
        queue.work(job -> Mono.error(new NonRetryableException("always"))).block(PATIENCE);
        return queue;
    }

    static Flux<String> jobs(long count) {
        return Flux.just("v").repeat().take(count);
    }
}
