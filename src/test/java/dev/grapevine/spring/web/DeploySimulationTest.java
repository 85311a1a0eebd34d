package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.simulation.Seeds;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Pages with keyed streams come and go while instances with skewed clocks are replaced. */
@Tag("ci")
class DeploySimulationTest {

    private static final int PAGES = 6;

    @Test
    void everyPageReceivesItsMessagesOnceAndInOrderWithoutAReset() {
        Seeds.run("DeploySimulationTest", 10, seed -> new Run(seed).check());
    }

    private static final class Run {
        private final SplittableRandom random;
        private final SimulatedCluster cluster;
        private final StreamCluster site;
        private final List<Browser<String>> pages = new ArrayList<>();
        private final List<String> published = new ArrayList<>();

        Run(long seed) {
            random = new SplittableRandom(seed);
            int members = 2 + random.nextInt(3);
            long[] skews = random.longs(members, 0, seed % 2 == 0 ? 1 : 30_000).toArray();
            cluster = SimulatedCluster.builder().members(members).seed(seed).start();
            site = new StreamCluster(cluster, node -> skews[node]);
            IntStream.range(0, PAGES).forEach(page -> pages.add(site.open(site.select(0, "user" + page))));
        }

        void check() {
            for (int step = 0; step < 12; step++) {
                int node = step % cluster.size();
                act();
                site.stop(node);
                act();
                cluster.restart(node);
                cluster.await(cluster.node(node).ready(), StreamCluster.LONG);
                cluster.advance(Duration.ofMillis(100 + random.nextInt(20_000)));
                if (step % 4 == 3) { // no page is away for longer than the retention
                    IntStream.range(0, PAGES).forEach(this::connect);
                    cluster.advance(StreamCluster.SOON);
                }
            }
            cluster.advance(Duration.ofSeconds(10));
            for (int page = 0; page < PAGES; page++) {
                String key = "user" + page + ":";
                assertThat(pages.get(page).seen())
                        .isEqualTo(published.stream()
                                .filter(notice -> notice.startsWith(key))
                                .toList());
            }
        }

        private void act() {
            for (int action = random.nextInt(8); action > 0; action--) {
                int page = random.nextInt(PAGES);
                switch (random.nextInt(4)) {
                    case 0 -> connect(page);
                    case 1 -> pages.get(page).disconnect();
                    default -> {
                        published.add("user" + page + ":" + published.size());
                        cluster.await(
                                site.topic(running(), "notices").publish(published.get(published.size() - 1)),
                                StreamCluster.LONG);
                    }
                }
                cluster.advance(Duration.ofMillis(20 + random.nextInt(500)));
            }
        }

        private void connect(int page) {
            pages.get(page).connect(site.select(running(), "user" + page));
        }

        private int running() {
            int node = random.nextInt(cluster.size());
            return cluster.isRunning(node) ? node : running();
        }
    }
}
