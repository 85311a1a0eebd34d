package dev.grapevine.cache;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.Partition;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Member 0 has left and finishes its requests, while member 1 has a value in its cache. */
@NullMarked
class InterruptedShutdownTest {

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).seed(1).start();
    private final Set<String> cached = new HashSet<>();
    private final List<Delivery<String>> news = new ArrayList<>();
    private final SharedCache<String> leaver;

    InterruptedShutdownTest() {
        leaver = new SharedCaches(cluster.node(0), cluster.scheduler())
                .registerTracked("prices", Codecs.utf8(), key -> {}, () -> {});
        new SharedCaches(cluster.node(1), cluster.scheduler())
                .registerTracked("prices", Codecs.utf8(), cached::remove, cached::clear);
        cluster.node(1).topic("news", Codecs.utf8()).deliveries().subscribe(news::add);
        cluster.awaitMembership(ofMinutes(1));
        leaver.evict("coffee");
        cluster.await(cluster.node(0).topic("news", Codecs.utf8()).publish("hello"), ofSeconds(1));
        cluster.advance(ofSeconds(1));
        cluster.await(cluster.node(0).leave(), ofMinutes(1));
        cluster.advance(ofSeconds(1));
        cached.add("tea");
    }

    /** It may have changed the database, and had no time to evict. */
    @Test
    void aKillClearsTheCacheAndCausesNoGapOnOtherTopics() {
        cluster.crash(0);
        cluster.advance(ofSeconds(1));

        assertThat(cached).isEmpty();
        assertThat(news).singleElement().isInstanceOf(Message.class);
    }

    @Test
    void theNextJoinMakesUpForAnEvictionBehindARejectingFirewall() {
        Partition firewall = cluster.faults().reject(Set.of(0), Set.of(1));
        cluster.advance(ofSeconds(1));
        cached.add("tea");
        leaver.evict("tea");
        cluster.await(cluster.node(0).stop(), ofMinutes(1));
        firewall.heal();

        cluster.grow(3);
        cluster.await(cluster.node(2).ready(), ofMinutes(1));

        assertThat(cached).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGracefulStopKeepsTheCache(boolean evicts) {
        if (evicts) {
            leaver.evict("coffee");
        }
        cluster.await(cluster.node(0).stop(), ofMinutes(1));
        cluster.advance(ofSeconds(30));

        assertThat(cached).containsExactly("tea");
    }
}
