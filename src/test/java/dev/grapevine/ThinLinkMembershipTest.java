package dev.grapevine;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.simulation.SimulatedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

/** Member 0 sends a burst, and one member has a link of 256 kbit/s. */
@NullMarked
@Tag("ci")
class ThinLinkMembershipTest {

    private static final String VALUE = "x".repeat(10_000);

    private final List<MembershipEvent> deaths = new ArrayList<>();
    private int received;

    private SimulatedCluster startBurst(int members, int thin) {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(members).seed(1).start();
        cluster.awaitMembership(ofSeconds(30));
        for (int i = 0; i < members; i++) {
            cluster.node(i)
                    .membership()
                    .filter(event -> event.type() == MembershipEvent.Type.DIED)
                    .subscribe(deaths::add);
        }
        cluster.node(1).topic("burst", Codecs.utf8()).messages().subscribe(message -> received++);
        cluster.advance(ofSeconds(10));
        cluster.faults().thinLink(thin, 32_000);
        cluster.node(0)
                .topic("burst", Codecs.utf8())
                .publishAll(Flux.just(VALUE).repeat(99))
                .subscribe();
        return cluster;
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aBurstArrivesAtTheSpeedOfTheLink(int members) {
        startBurst(members, 1).advance(ofSeconds(35));

        assertThat(deaths).isEmpty();
        assertThat(received).isEqualTo(100);
    }

    @ParameterizedTest
    @CsvSource({"3, 0", "3, 1", "5, 1"})
    @Tag("full")
    void aMemberStaysWhileAllItsConnectionsAreBacklogged(int members, int thin) {
        SimulatedCluster cluster = startBurst(members, thin);
        var map = cluster.node(0).map("burst", Codecs.utf8());
        Flux.range(0, 200).concatMap(key -> map.put("key" + key, VALUE)).subscribe();
        cluster.advance(ofSeconds(60));

        assertThat(deaths).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aBackloggedLinkThatFailsInOneDirectionIsDetectedByBothMembers(int muted) {
        SimulatedCluster cluster = startBurst(2, 1);
        cluster.advance(ofSeconds(15));
        assertThat(deaths).isEmpty();

        cluster.faults().partitionOneWay(Set.of(muted), Set.of(1 - muted));

        assertThat(cluster.runUntil(() -> !deaths.isEmpty(), ofSeconds(7))).isTrue();
        assertThat(cluster.runUntil(() -> deaths.size() == 2, ofSeconds(7))).isTrue();
    }
}
