package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** The only seed is a load balancer, which also forwards to the instance that dials it. */
@NullMarked
class BalancedSeedTest {

    @Test
    void readyInstancesThatOnlyReachedThemselvesMerge() {
        SimulatedSite site = new SimulatedSite(1, 2);
        AtomicInteger backend = new AtomicInteger();
        String seed = site.balancer(backend::get);
        Grapevine first = site.start(0, seed);
        assertThat(site.isReadyWithin(5_200, first)).isTrue();
        backend.set(1);

        Grapevine second = site.start(1, seed);

        assertThat(site.within(11_000, () -> second.members().size() == 2)).isTrue();
    }

    @Test
    void newInstancesThatReachThemselvesOrEachOtherStillSyncBeforeTheyAreReady() {
        SimulatedSite site = new SimulatedSite(1, 3);
        site.start(0).map("m", Codecs.utf8()).put("k", "v").subscribe();
        AtomicInteger backend = new AtomicInteger(1);
        String seed = site.balancer(backend::get);
        List<Grapevine> added = List.of(site.start(1, seed), site.start(2, seed));
        site.advance(1_000);
        backend.set(2);
        site.advance(2_000);

        backend.set(0);

        for (Grapevine node : added) {
            assertThat(site.isReadyWithin(3_000, node)).isTrue();
            assertThat(node.map("m", Codecs.utf8()).get("k")).isEqualTo("v");
        }
    }

    @Test
    void instancesThatStartTogetherFormOneCluster() {
        Seeds.run("BalancedSeedTest", 200, seed -> {
            Random random = new Random(seed);
            int size = 2 + random.nextInt(5);
            SimulatedSite site = new SimulatedSite(seed, size);
            String balancer = site.balancer(() -> random.nextInt(size));

            List<Grapevine> nodes = IntStream.range(0, size)
                    .mapToObj(host -> site.start(host, balancer))
                    .toList();

            assertThat(site.within(30_000, () -> nodes.stream()
                            .allMatch(node -> node.initialSync().isReady()
                                    && node.members().size() == size)))
                    .isTrue();
        });
    }
}
