package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

@Tag("real-time")
@Tag("full")
class StoredJobHeapTest {

    @Test
    void smallJobsWithAKeyEachTakeNoMoreHeapThanTheyCount() {
        Grapevine node = Grapevine.builder("heap").bind("127.0.0.1:0").build();
        try {
            node.start().block();
            WorkQueue<String> queue = node.queue(
                    "mails", Codecs.utf8(), QueueOptions.<String>defaults().withKey(job -> job));
            enqueue(queue, 0, 60_000); // fills the window of attempts and the log of operations, which have own limits
            long heap = usedHeap();
            long counted = queue.stats().bytes();

            enqueue(queue, 60_000, 50_000);

            long added = queue.stats().bytes() - counted;
            assertThat(usedHeap() - heap).isBetween(added / 2, added);
        } finally {
            node.stop().block();
        }
    }

    private static void enqueue(WorkQueue<String> queue, int first, int count) {
        Flux.range(first, count).flatMap(job -> queue.enqueue("job" + job)).blockLast(Duration.ofMinutes(2));
    }

    private static long usedHeap() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
