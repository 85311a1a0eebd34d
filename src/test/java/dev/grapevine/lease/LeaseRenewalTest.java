package dev.grapevine.lease;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@NullMarked
@Tag("full")
class LeaseRenewalTest {

    private final List<Lease> granted = new ArrayList<>();

    private static SimulatedCluster start(int members, long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .expectedMembers(members)
                .seed(seed)
                .start();
        cluster.awaitMembership(ofMinutes(1));
        cluster.advance(ofSeconds(5));
        return cluster;
    }

    private Mono<Void> hold(Lease lease) {
        granted.add(lease);
        return Mono.never();
    }

    private SimulatedCluster ledByFirstMember(int members, long seed) {
        granted.clear();
        SimulatedCluster cluster = start(members, seed);
        for (int member = 0; member < members; member++) {
            cluster.node(member).leases(Replicas.all()).lead("a", this::hold).subscribe();
            cluster.advance(ofMillis(100));
        }
        cluster.advance(ofMillis(130 * seed));
        return cluster;
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 8})
    void underAllALeaderOutlastsThePauseOfAnotherMember(int members) {
        for (int seed = 0; seed < TestScale.size(3, 30); seed++) {
            SimulatedCluster cluster = ledByFirstMember(members, seed);

            cluster.stall(1, ofSeconds(10));
            cluster.advance(ofSeconds(20));

            assertThat(granted).as("seed %d", seed).singleElement().matches(Lease::isValid);
        }
    }

    @Test
    void underAllALeaderOutlastsAMemberWhosePacketsAreLost() {
        for (int seed = 0; seed < TestScale.size(3, 30); seed++) {
            SimulatedCluster cluster = ledByFirstMember(3, seed);

            cluster.partitionOneWay(Set.of(2), Set.of(0, 1));
            cluster.advance(ofSeconds(9));
            cluster.heal();
            cluster.advance(ofSeconds(20));

            assertThat(granted).as("seed %d", seed).singleElement().matches(Lease::isValid);
        }
    }

    /** In a larger majority, one round trip would not exclude a 0.4.0 member. */
    @ParameterizedTest
    @CsvSource({"3, true, 1", "5, false, 1", "5, true, 2"})
    void aBriefLockTakesOneRoundTripUnlessAMajorityNeedsSeveralPeers(int members, boolean isMajority, long roundTrips) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .expectedMembers(members)
                .latency(ofMillis(10), Duration.ZERO)
                .seed(1)
                .start();
        Leases leases = cluster.node(0).leases(isMajority ? Replicas.majority() : Replicas.all());
        cluster.advance(ofSeconds(10));
        Duration start = cluster.time();

        cluster.await(leases.tryRun("a", lease -> Mono.empty()), ofSeconds(1));

        assertThat(cluster.time().minus(start).dividedBy(ofMillis(20))).isEqualTo(roundTrips);
    }

    @Test
    void thousandsOfLocksStayExclusiveAndAreFreeWithinTheLeaseTimeOfACrash() {
        int locks = TestScale.size(2_048, 16_384);
        SimulatedCluster cluster = start(3, 1);
        Leases holder = cluster.node(0).leases(Replicas.majority());
        Leases rival = cluster.node(1).leases(Replicas.majority());
        Mono<Long> free = Flux.range(0, locks)
                .flatMap(i -> rival.tryRun("n" + i, lease -> Mono.empty()))
                .filter(ran -> ran)
                .count();

        Flux.range(0, locks)
                .flatMap(i -> holder.tryRun("n" + i, this::hold).onErrorComplete(), locks)
                .subscribe();
        cluster.advance(ofSeconds(TestScale.size(50, 300)));
        assertThat(cluster.await(free, ofSeconds(5))).isZero();
        assertThat(granted).hasSize(locks).allMatch(Lease::isValid);
        cluster.crash(0);
        cluster.advance(ofSeconds(10));

        assertThat(cluster.await(free, ofSeconds(5))).isEqualTo(locks);
    }
}
