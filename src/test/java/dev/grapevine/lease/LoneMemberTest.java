package dev.grapevine.lease;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** The stop of a member that has no successor. */
@NullMarked
class LoneMemberTest {

    private static final Duration SOON = ofSeconds(40);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(1).storage(SyncPolicy.ALWAYS).start();
    private final List<Object> results = new ArrayList<>();

    private Leases leases() {
        cluster.await(cluster.node(0).ready(), SOON);
        return cluster.node(0).leases(Replicas.all());
    }

    private Duration stopAfterASecond() {
        cluster.advance(ofSeconds(1));
        Duration start = cluster.time();
        cluster.await(cluster.node(0).stop(), SOON);
        return cluster.time().minus(start);
    }

    @Test
    void aLeaderStopsImmediatelyAndItsLeaseIsFreeAfterTheRestart() {
        leases().lead("a", lease -> Mono.never()).subscribe();
        leases().withReleaseDelay(SOON).run("b", SOON, Mono::just).subscribe();

        assertThat(stopAfterASecond()).isLessThan(ofMillis(300));

        cluster.crash(0); // the process ends
        cluster.restart(0);
        assertThat(cluster.await(leases().tryRun("a", Mono::just), SOON)).isTrue();
    }

    @Test
    void theStopWaitsForAProtectedBranch() {
        Mono<Long> batch = Mono.delay(ofSeconds(3), cluster.scheduler()).doOnNext(results::add);
        leases().lead("a", lease -> lease.protect(batch).repeat()).subscribe();

        assertThat(stopAfterASecond()).isBetween(ofSeconds(2), ofMillis(2_300));
        assertThat(results).hasSize(1);
    }

    @Test
    void aLocalCallerStillWaitsForTheGracePeriod() {
        leases().lead("a", lease -> Mono.never()).subscribe();
        cluster.advance(ofSeconds(1));
        leases().run("a", SOON, Mono::just).subscribe(results::add);

        assertThat(stopAfterASecond()).isBetween(ofSeconds(5), ofMillis(5_300));
        assertThat(results).hasSize(1);
    }
}
