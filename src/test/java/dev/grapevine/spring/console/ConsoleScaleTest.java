package dev.grapevine.spring.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Leases;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import tools.jackson.databind.JsonNode;

@NullMarked
@Tag("ci")
@Tag("real-time")
class ConsoleScaleTest {

    private static final int STORES = Boolean.getBoolean("grapevine.full") ? 1_000 : 200;
    private static final int JOBS = 100 * STORES;
    private static final int LOCKS = 16 * STORES;
    private static final Duration LIMIT = Duration.ofMinutes(2);

    /** Holds the node's event loop from the next write. */
    static class LoopHolder implements GrapevineObserver {
        final CompletableFuture<Boolean> entered = new CompletableFuture<>();
        final CompletableFuture<Boolean> released = new CompletableFuture<>();
        volatile boolean isArmed;

        @Override
        public void stateSizeChanged(long bytes, long budget) {
            if (isArmed) {
                entered.complete(true);
                released.join();
            }
        }
    }

    @Test
    void aRefreshOfALargeStateIsSmallAndDoesNotNeedTheEventLoop() {
        try (ConsoleClient console = new ConsoleClient(
                WebApplicationType.REACTIVE,
                ConsoleClient.UNRESTRICTED,
                "spring.main.sources=" + LoopHolder.class.getName())) {
            Grapevine node = console.node;
            WorkQueue<String> queue = node.queue(
                    "mails", Codecs.utf8(), QueueOptions.<String>defaults().withMaxAttempts(1));
            IllegalStateException down = new IllegalStateException("down");
            queue.work(job -> Mono.error(down)).block(LIMIT);
            queue.enqueueAll(Flux.range(0, JOBS).map(String::valueOf)).blockLast(LIMIT);
            Flux.range(0, STORES)
                    .flatMap(i -> node.map("store-" + i, Codecs.utf8()).put("key", "value"))
                    .blockLast(LIMIT);
            Await.until("the dead jobs", () -> queue.stats().dead() == JOBS);
            Leases leases = console.context.getBean(Leases.class).withLeaseTime(LIMIT);
            Disposable locks = Flux.range(0, LOCKS)
                    .flatMap(i -> leases.run("lock-" + i, LIMIT, lease -> Mono.never()), LOCKS)
                    .subscribe();
            Await.until("the locks", () -> node.heldLeases().size() == LOCKS);

            LoopHolder loop = console.context.getBean(LoopHolder.class);
            loop.isArmed = true;
            try {
                node.map("store-0", Codecs.utf8()).put("other", "value").subscribe();
                Await.until("the event loop", loop.entered::isDone);
                JsonNode status = console.json("/status");
                JsonNode jobs = console.json("/jobs?name=mails&state=dead&offset=" + (JOBS - 10));

                assertThat(status.at("/stores/total").asInt()).isGreaterThanOrEqualTo(STORES);
                assertThat(status.at("/locks/total").asInt()).isEqualTo(LOCKS);
                assertThat(jobs.required("total").asInt()).isEqualTo(JOBS);
                assertThat(jobs.required("items")).hasSize(10);
                assertThat(status.toString().length() + jobs.toString().length())
                        .isLessThan(10_000);
            } finally {
                loop.released.complete(true);
                locks.dispose();
            }
            assertThat(console.post("drop-dead-jobs", "{\"name\":\"mails\"}"))
                    .isEqualTo("200 {\"changed\":" + JOBS + "}");
        }
    }
}
