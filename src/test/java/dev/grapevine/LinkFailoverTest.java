package dev.grapevine;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@NullMarked
@Tag("ci")
class LinkFailoverTest {

    private final List<MembershipEvent> deaths = new ArrayList<>();
    private final List<Duration> delays = new ArrayList<>();

    private SimulatedCluster start(int members) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .seed(members)
                .encoding(true)
                .start();
        cluster.awaitMembership(ofSeconds(30));
        for (int i = 0; i < members; i++) {
            cluster.node(i)
                    .membership()
                    .filter(event -> event.type() == MembershipEvent.Type.DIED)
                    .subscribe(deaths::add);
            cluster.node(i)
                    .topic("ticks", Codecs.utf8())
                    .messages()
                    .subscribe(tick -> delays.add(cluster.time().minus(Duration.parse(tick.value()))));
        }
        cluster.advance(ofSeconds(10));
        return cluster;
    }

    private static void publishTicks(SimulatedCluster cluster, int publisher, int count) {
        Flux.interval(ofMillis(100), cluster.scheduler())
                .take(count)
                .flatMap(tick -> cluster.node(publisher)
                        .topic("ticks", Codecs.utf8())
                        .publish(cluster.time().toString()))
                .subscribe();
    }

    private void assertDelivered(int count) {
        assertThat(deaths).isEmpty();
        assertThat(delays).hasSize(count);
        assertThat(delays.stream().max(Duration::compareTo).orElseThrow()).isLessThan(ofSeconds(3));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 5, 20})
    @Tag("full")
    void aPublisherReplacesForgottenConnectionsWhicheverSideDialledThem(int members) {
        SimulatedCluster cluster = start(members);
        for (int publisher : List.of(0, members - 1, 0, members - 1)) {
            publishTicks(cluster, publisher, 50);
            cluster.advance(ofSeconds(1));
            cluster.faults().forgetConnections(publisher);
            cluster.advance(ofSeconds(10));
        }
        assertDelivered(200 * members);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 5, 20})
    @Tag("full")
    void anIdleClusterSurvivesTheLossOfAllConnections(int members) {
        SimulatedCluster cluster = start(members);
        for (int i = 0; i < members; i++) {
            cluster.faults().forgetConnections(i);
        }
        cluster.advance(ofSeconds(2));
        publishTicks(cluster, 0, 1);
        cluster.advance(ofSeconds(40));
        assertDelivered(members);
        assertThat(cluster.node(0).links()).extracting(LinkStatus::state).containsOnly(LinkState.HEALTHY);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4, 6})
    @Tag("full")
    void messagesAndCallsAreRelayedWhileOnlyOneMemberReachesBothSides(int members) {
        SimulatedCluster cluster = start(members);
        cluster.node(1)
                .service("echo", Codecs.utf8(), Codecs.utf8())
                .serve(request -> Mono.just(request.value()))
                .subscribe();
        var echo = cluster.node(0).service("echo", Codecs.utf8(), Codecs.utf8());
        Flux.interval(ofMillis(100), cluster.scheduler())
                .take(600)
                .flatMap(tick -> echo.request(cluster.time().toString()))
                .subscribe(sent -> delays.add(cluster.time().minus(Duration.parse(sent))));
        publishTicks(cluster, 0, 600);
        cluster.advance(ofSeconds(2));

        var partition = cluster.faults().isolate(1, Set.of(2));
        cluster.advance(ofSeconds(35));
        assertThat(cluster.node(0).links()).extracting(LinkStatus::state).containsOnlyOnce(LinkState.RELAYED);
        partition.heal();
        cluster.advance(ofSeconds(25));

        assertDelivered(600 * (members + 1));
        assertThat(cluster.node(0).links()).extracting(LinkStatus::state).containsOnly(LinkState.HEALTHY);
    }

    @Test
    void aLinkStaysRelayedWhenItsOldConnectionCloses() {
        SimulatedCluster cluster = start(3);
        List<LinkState> states = new ArrayList<>();
        cluster.faults().partition(Set.of(0), Set.of(1));
        cluster.advance(ofSeconds(8));

        Flux.interval(ofMillis(50), cluster.scheduler())
                .flatMapIterable(tick -> List.of(0, 1))
                .flatMapIterable(member -> cluster.node(member).links())
                .map(LinkStatus::state)
                .subscribe(states::add);
        cluster.advance(ofSeconds(25));

        assertThat(Set.copyOf(states)).containsOnly(LinkState.HEALTHY, LinkState.RELAYED);
        publishTicks(cluster, 0, 1);
        cluster.advance(ofSeconds(1));
        assertDelivered(3);
    }

    @Test
    void aPausedMemberBlamesNoLink() {
        SimulatedCluster cluster = start(3);
        publishTicks(cluster, 0, 200);
        for (int i = 0; i < 5; i++) {
            cluster.stall(0, ofSeconds(2));
            assertThat(cluster.runUntil(
                            () -> cluster.node(0).links().stream().anyMatch(link -> link.state() != LinkState.HEALTHY),
                            ofMillis(4100)))
                    .isFalse();
        }
    }
}
