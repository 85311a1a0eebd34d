package dev.grapevine.bench;

import dev.grapevine.GrapevineBuilder;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import java.nio.file.Path;
import java.time.Duration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A Grapevine work queue with default settings, and {@link CallHost#IN_FLIGHT} concurrent calls of {@code enqueue}. */
class GrapevineStoredJobs implements Jobs {

    /** The argument with the directory under which the members keep their storage. */
    static final String STORAGE = "storage";

    final WorkQueue<Bytes> queue;

    GrapevineStoredJobs(Placement placement, Tally tally) {
        this(placement, tally, /* storage= */ false);
    }

    private GrapevineStoredJobs(Placement placement, Tally tally, boolean storage) {
        GrapevineBuilder builder = GrapevineRequests.builder(placement);
        if (storage) {
            builder.storage(Path.of(Arguments.passed(STORAGE, ""), "member-" + placement.port(placement.first())));
        }
        queue = GrapevineRequests.join(builder, placement).queue("load", Codecs.bytes());
        if (!placement.publishesHere()) {
            queue.work(job -> Mono.fromRunnable(() -> tally.add(Numbered.number(job.value()))))
                    .block(Fanout.PATIENCE);
        }
    }

    @Override
    public void sendAll(Flux<byte[]> jobs) {
        jobs.flatMap(job -> queue.enqueue(Bytes.wrap(job)), CallHost.IN_FLIGHT).blockLast();
    }

    /** Enqueues jobs that are due after the benchmark, each at another time. */
    void delayAll(Flux<byte[]> jobs) {
        queue.enqueueAll(jobs.map(Bytes::wrap), job -> JobOptions.defaults()
                        .withDelay(Duration.ofDays(1).plusSeconds(Numbered.number(job))))
                .blockLast();
    }

    /** The number of unfinished jobs in this member's replica. */
    long stored() {
        QueueStats stats = queue.stats();
        return stats.waiting() + stats.delayed() + stats.retrying();
    }

    /** With storage on every member. */
    static final class Persistent extends GrapevineStoredJobs {

        Persistent(Placement placement, Tally tally) {
            super(placement, tally, /* storage= */ true);
        }
    }

    /** With one call of {@code enqueueAll}, which chooses its own window. */
    static class Bulk extends GrapevineStoredJobs {

        Bulk(Placement placement, Tally tally) {
            this(placement, tally, /* storage= */ false);
        }

        private Bulk(Placement placement, Tally tally, boolean storage) {
            super(placement, tally, storage);
        }

        @Override
        public void sendAll(Flux<byte[]> jobs) {
            queue.enqueueAll(jobs.map(Bytes::wrap)).blockLast();
        }
    }

    /** With {@code enqueueAll} and storage. */
    static final class PersistentBulk extends Bulk {

        PersistentBulk(Placement placement, Tally tally) {
            super(placement, tally, /* storage= */ true);
        }
    }
}
