package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.replicated.MapChange;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;

/** What subscribers of a map are told when its member takes in the whole state of another one. */
@Tag("ci")
class TakenInStateTest {

    private static final int KEYS = 2_000;

    private long taken;

    private final SimulatedCluster cluster = SimulatedCluster.builder()
            .members(2)
            .seed(7)
            .settings(NodeSettings.defaults().withAntiEntropy(settings -> settings.withLogBytes(1000)))
            .observers(node -> new GrapevineObserver() {
                @Override
                public void protocol(ProtocolEvent event, long count) {
                    taken += event == ProtocolEvent.STATE_TRANSFERRED ? count : 0;
                }
            })
            .start();

    private ReplicatedMap<String, String> map(int node) {
        return cluster.node(node).map("m", Codecs.utf8());
    }

    private void write(int node, int from, int to, String value) {
        Flux.range(from, to - from)
                .concatMap(i -> map(node).put("k" + i, value))
                .subscribe();
    }

    /** Keeps a copy of the map, and is given so many changes as the test says. */
    private static final class Copy extends BaseSubscriber<MapChange<String, String>> {

        private final Map<String, String> held = new HashMap<>();

        @Override
        protected void hookOnSubscribe(Subscription subscription) {
            subscription.request(KEYS / 2);
        }

        @Override
        protected void hookOnNext(MapChange<String, String> change) {
            String before = change.value() == null ? held.remove(change.key()) : held.put(change.key(), change.value());
            assertThat(change.value()).as("news of %s", change.key()).isNotEqualTo(before);
        }
    }

    @Test
    void everySubscriberEndsWithTheStateHoweverFarItHadCome() {
        cluster.awaitMembership(Duration.ofSeconds(10));
        write(0, 0, KEYS, "old");
        cluster.advance(Duration.ofSeconds(5));
        Copy quick = new Copy();
        map(1).changes().subscribe(quick);
        quick.request(Long.MAX_VALUE);
        Copy slow = new Copy();
        map(1).changes().subscribe(slow);
        cluster.partition(Set.of(0), Set.of(1));
        cluster.advance(Duration.ofSeconds(30)); // until their link is gone, and with it what waited there
        write(0, KEYS / 4, 2 * KEYS, "new");
        Flux.range(0, KEYS / 8).concatMap(i -> map(0).remove("k" + i)).subscribe();
        write(1, KEYS / 8, KEYS / 2, "own");
        cluster.advance(Duration.ofSeconds(1));
        taken = 0;
        cluster.heal();
        assertThat(cluster.runUntil(() -> map(1).snapshot().equals(map(0).snapshot()), Duration.ofSeconds(60)))
                .isTrue();
        assertThat(taken).isPositive();
        cluster.advance(Duration.ofSeconds(1));
        assertThat(quick.held).isEqualTo(map(1).snapshot());
        assertThat(slow.held).isNotEqualTo(map(1).snapshot());
        slow.request(Long.MAX_VALUE);
        cluster.advance(Duration.ofSeconds(1));
        assertThat(slow.held).isEqualTo(map(1).snapshot()).hasSize(2 * KEYS - KEYS / 8);
    }
}
