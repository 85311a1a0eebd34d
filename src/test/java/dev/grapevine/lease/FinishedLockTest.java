package dev.grapevine.lease;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** When the result of a lock arrives, relative to its release. */
@NullMarked
@Tag("ci")
class FinishedLockTest {

    private static final Duration WAIT = ofSeconds(20);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).seed(1).start();

    @BeforeEach
    void settle() {
        cluster.advance(ofSeconds(10));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 50})
    void aLockIsFreeIfItsHolderCrashesOnTheResult(int millis) {
        Mono<?> work = millis == 0 ? Mono.just("debited") : Mono.delay(ofMillis(millis), cluster.scheduler());
        cluster.await(run(2, work).doOnSuccess(result -> cluster.crash(2)), WAIT);
        Duration crashedAt = cluster.time();

        cluster.await(run(0, Mono.empty()), WAIT);

        assertThat(cluster.time().minus(crashedAt)).isLessThan(ofSeconds(1));
    }

    @Test
    void theResultDoesNotWaitForAPausedPeer() {
        Mono<Duration> work = Mono.fromSupplier(() -> {
            cluster.stall(1, ofSeconds(5));
            return cluster.time();
        });

        Duration endedAt = cluster.await(run(0, work), WAIT);

        assertThat(cluster.time()).isEqualTo(endedAt);
    }

    private <T> Mono<T> run(int member, Mono<T> work) {
        return cluster.node(member).leases(Replicas.all()).run("wallet", WAIT, lease -> work);
    }
}
