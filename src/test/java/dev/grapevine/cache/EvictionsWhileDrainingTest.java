package dev.grapevine.cache;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

class EvictionsWhileDrainingTest {

    private static final Duration SOON = Duration.ofSeconds(30);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).seed(1).start();

    @Test
    void theEvictionsOfTheLastJobOfAStoppingNodeReachTheOthers() {
        cluster.awaitMembership(SOON);
        List<String> evicted = new ArrayList<>();
        SharedCache<String> stopping = cache(cluster.node(0), key -> {});
        cache(cluster.node(1), evicted::add);
        WorkQueue<String> jobs = cluster.node(0).queue("jobs", Codecs.utf8());
        cluster.await(
                jobs.work(job -> Mono.delay(Duration.ofSeconds(5), cluster.scheduler())
                        .doOnNext(late -> {
                            stopping.evict("apple");
                            stopping.evict("pear");
                        })),
                SOON);
        jobs.send("last").subscribe();
        cluster.advance(Duration.ofSeconds(1));

        cluster.await(cluster.node(0).leave(), SOON);
        cluster.await(cluster.node(0).stop(), SOON);
        cluster.advance(Duration.ofSeconds(1));

        assertThat(evicted).containsExactly("apple", "pear");
    }

    private SharedCache<String> cache(Grapevine node, Consumer<String> evict) {
        return new SharedCaches(node, cluster.scheduler()).registerTracked("prices", Codecs.utf8(), evict, () -> {});
    }
}
