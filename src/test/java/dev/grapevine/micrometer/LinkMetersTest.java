package dev.grapevine.micrometer;

import static dev.grapevine.membership.LinkState.HEALTHY;
import static dev.grapevine.membership.LinkState.LAGGING;
import static dev.grapevine.membership.LinkState.RELAYED;
import static dev.grapevine.membership.LinkState.STALLED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.simulation.SimulatedCluster;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LinkMetersTest {

    private final MicrometerObserver observer = new MicrometerObserver(Tags.of("node", "left"), 4);
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    @BeforeEach
    void bind() {
        registry.config().commonTags("application", "shop"); // changes the ids by which meters are removed
        observer.bindTo(registry);
    }

    @Test
    void linksAreCountedByStateAndTheLongestRoundTripIsShown() {
        LinkStatus unmeasured = new LinkStatus(peer(3, "new"), STALLED, null, 0);
        observer.linksSampled(List.of(link(1, HEALTHY), link(1500, LAGGING), link(2, HEALTHY), unmeasured));

        assertThat(List.of("healthy", "lagging", "stalled", "relayed"))
                .map(this::count)
                .containsExactly(2, 1, 1, 0);
        assertThat(registry.get("grapevine.links.rtt.longest").timeGauge().value())
                .isEqualTo(1.5);
    }

    @Test
    void aPeerIsNamedOnlyWhileItsLinkIsUnhealthy() {
        observer.linksSampled(List.of(link(1, HEALTHY), link(2, LAGGING)));
        assertThat(named())
                .containsExactly("grapevine_links_unhealthy{address=\"127.0.0.1:2\",application=\"shop\","
                        + "node=\"left\",peer=\"shop-2\",state=\"lagging\"} 1.0");

        observer.linksSampled(List.of(link(1, HEALTHY), link(2, RELAYED)));
        assertThat(named()).singleElement().asString().contains("relayed");

        observer.linksSampled(List.of(link(1, HEALTHY), link(2, HEALTHY)));
        assertThat(named()).isEmpty();

        observer.linksSampled(List.of(link(1, HEALTHY), link(2, LAGGING)));
        assertThat(named()).singleElement().asString().contains("lagging");
    }

    @Test
    void peersWithTheSameNameAreDistinguished() {
        observer.linksSampled(List.of(
                new LinkStatus(peer(1, "twin"), STALLED, null, 0), new LinkStatus(peer(2, "twin"), STALLED, null, 0)));

        assertThat(named()).hasSize(2);
    }

    @Test
    void aThousandRestartsLeaveNoMeterBehind() {
        int before = registry.getMeters().size();
        for (int restart = 1; restart <= 1_000; restart++) {
            observer.linksSampled(List.of(link(restart, STALLED)));
        }
        assertThat(named()).singleElement().asString().contains("shop-1000");

        observer.linksSampled(List.of());
        assertThat(registry.getMeters()).hasSize(before);
    }

    @Test
    void of256UnhealthyPeersAllAreCountedAndAlwaysTheSameEightAreNamed() {
        List<LinkStatus> links = new ArrayList<>();
        for (int peer = 1; peer <= 256; peer++) {
            links.add(link(peer, LAGGING));
        }
        observer.linksSampled(List.copyOf(links));
        List<String> first = named();
        Collections.reverse(links);
        observer.linksSampled(links);

        assertThat(named()).hasSize(8).isEqualTo(first);
        assertThat(count("lagging")).isEqualTo(256);
    }

    @Test
    void aRegistryThatIsBoundLaterNamesThePeerToo() {
        observer.linksSampled(List.of(link(2, STALLED)));
        SimpleMeterRegistry later = new SimpleMeterRegistry();
        observer.bindTo(later);

        assertThat(later.get("grapevine.links.unhealthy")
                        .tag("peer", "shop-2")
                        .gauge()
                        .value())
                .isEqualTo(1);
    }

    @Test
    void aStoppedNodeReportsNoLinks() {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(2)
                .observers(index -> index == 0 ? observer : new GrapevineObserver() {})
                .start();
        cluster.awaitMembership(Duration.ofMinutes(1));
        cluster.advance(Duration.ofSeconds(5));
        cluster.faults().distantLink(1, Duration.ofMillis(450));
        cluster.advance(Duration.ofSeconds(10));
        assertThat(named()).hasSize(1);

        cluster.await(cluster.node(0).stop(), Duration.ofMinutes(1));
        assertThat(named()).isEmpty();
    }

    private List<String> named() {
        return registry.scrape()
                .lines()
                .filter(line -> line.startsWith("grapevine_links_unhealthy"))
                .toList();
    }

    private int count(String state) {
        return (int) registry.get("grapevine.links.state")
                .tag("state", state)
                .gauge()
                .value();
    }

    /** The number is also the round trip in milliseconds. */
    private static LinkStatus link(int number, LinkState state) {
        return new LinkStatus(peer(number, "shop-" + number), state, Duration.ofMillis(number), 0);
    }

    private static Member peer(int number, String name) {
        return new Member(new Origin(new MemberId(0, number), 1), name, new Address("127.0.0.1", number), "", Map.of());
    }
}
