package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.micrometer.MicrometerObserver;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.simulation.SimulatedCluster;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;

/** What the health details and the meters of one member of three say about its majority. */
@NullMarked
class MissingMajorityTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final MicrometerObserver observer = new MicrometerObserver();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final SimulatedCluster cluster = SimulatedCluster.builder()
            .members(3)
            .observers(index -> index == 0 ? observer : GrapevineObserver.NONE)
            .start();

    @BeforeEach
    void meet() {
        observer.bindTo(registry);
        assertThat(gauge("majority")).isOne();
        cluster.awaitMembership(MINUTE);
    }

    @Test
    void aClusterThatUsesNoMajorityMissesNone() {
        isolate();

        assertThat(details()).doesNotContainKeys("majority", "absentVoters", "advice");
        assertThat(gauge("majority")).isOne();
        assertThat(cluster.node(0).trackedQuorum()).isEmpty();
    }

    @Test
    void aMinorityNamesTheAbsentVotersUntilTheyReturn() {
        cluster.node(1).leases();
        isolate();

        String[] others = {cluster.node(1).self().name(), cluster.node(2).self().name()};
        assertThat(details()).containsEntry("majority", false);
        assertThat(details().get("absentVoters")).asString().contains(others);
        assertThat(details().get("advice")).asString().contains(others).contains("The wait ends when");
        assertThat(gauge("majority")).isZero();
        assertThat(gauge("absent")).isEqualTo(2);
        assertThat(awaited()).containsExactlyInAnyOrder(others);

        cluster.heal();
        cluster.advance(MINUTE);

        assertThat(details()).containsEntry("majority", true).doesNotContainKeys("absentVoters", "advice");
        assertThat(gauge("majority")).isOne();
        assertThat(gauge("absent")).isZero();
        assertThat(awaited()).isEmpty();
    }

    @Test
    void aMemberThatHasLeftAwaitsNobody() {
        cluster.node(0).leases();
        isolate();

        cluster.await(cluster.node(0).stop(), MINUTE);

        assertThat(gauge("majority")).isOne();
        assertThat(awaited()).isEmpty();
    }

    private void isolate() {
        cluster.advance(Duration.ofSeconds(10));
        cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.advance(MINUTE);
    }

    private Map<String, Object> details() {
        Health health = Objects.requireNonNull(
                cluster.await(new GrapevineHealthIndicator(cluster.node(0), List.of()).health(), MINUTE));
        assertThat(health.getStatus()).isEqualTo(Status.UP);
        return health.getDetails();
    }

    private double gauge(String name) {
        return registry.get("grapevine.voters." + name).gauge().value();
    }

    private List<String> awaited() {
        return registry.find("grapevine.voters.awaited").gauges().stream()
                .map(gauge -> String.valueOf(gauge.getId().getTag("voter")))
                .toList();
    }
}
