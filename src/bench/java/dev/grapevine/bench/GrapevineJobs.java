package dev.grapevine.bench;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.WorkQueue;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A Grapevine work queue with default settings. */
final class GrapevineJobs implements Jobs {

    private final WorkQueue<Bytes> queue;

    GrapevineJobs(Placement placement, Tally tally) {
        queue = GrapevineRequests.join(placement).queue("load", Codecs.bytes());
        if (!placement.publishesHere()) {
            queue.work(job -> Mono.fromRunnable(() -> tally.add(Numbered.number(job.value()))))
                    .block(Fanout.PATIENCE);
        }
    }

    @Override
    public void sendAll(Flux<byte[]> jobs) {
        DeadLetter<Bytes> dead = queue.sendAll(jobs.map(Bytes::wrap)).blockFirst();
        if (dead != null) {
            throw new IllegalStateException("Job " + Numbered.number(dead.value()) + " was given up", dead.error());
        }
    }
}
