package dev.grapevine.spring.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.BacklogFullException;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.ConfigurableApplicationContext;

/** Measures the heap of a full backlog of small jobs, whose bookkeeping outweighs their payload. */
class BacklogHeapTracerTest {

    private static final long LIMIT = 16 << 20;

    @ParameterizedTest
    @CsvSource({TracedShop.OPEN_TELEMETRY + ",true", TracedShop.BRAVE + ",true", TracedShop.BRAVE + ",false"})
    void aFullBacklogTakesAboutAsMuchHeapAsItsLimit(String otherTracer, boolean isTraced) {
        try (ConfigurableApplicationContext context = TracedShop.run(
                TracedShop.application(otherTracer), "--management.observations.enable.grapevine=" + isTraced)) {
            WorkQueue<String> mails = context.getBean(Grapevine.class)
                    .queue(
                            "mails",
                            Codecs.utf8(),
                            QueueOptions.<String>defaults().withBacklogBytes(LIMIT));
            AtomicBoolean isFull = new AtomicBoolean();
            long before = usedHeap();

            for (int i = 0; !isFull.get(); i++) {
                mails.send("mail-" + i).subscribe(null, error -> isFull.set(error instanceof BacklogFullException));
            }

            assertThat(usedHeap() - before).isBetween(LIMIT / 4, LIMIT * 3 / 2);
        }
    }

    private static long usedHeap() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
