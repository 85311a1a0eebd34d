package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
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

/** The first member stops, and its link to the last one is bad. */
@NullMarked
@Tag("ci")
class BadLinkShutdownTest {

    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final List<Gap<String>> gaps = new ArrayList<>();
    private SimulatedCluster cluster;
    private int received;
    private Duration stopTime = Duration.ZERO;

    @ParameterizedTest
    @CsvSource({
        "3, 1250000, 1000, 10000, NORMAL",
        "2, 125000, 280, 10000, NORMAL",
        "3, 250000, 400, 10000, CRITICAL",
        "3, 250000, 8, 500000, NORMAL"
    })
    void aSlowMemberGetsTheRetainedMessages(int members, long rate, int count, int size, Priority priority) {
        start(members);
        cluster.faults().thinLink(members - 1, rate);
        publish(count, size, priority);

        assertThat(stop()).isEmpty();
        assertThat(received).isEqualTo(count);
    }

    @Test
    void messagesThatMissTheDeadlineAreReported() {
        start(3);
        cluster.faults().thinLink(2, 125_000);
        publish(600, 10_000, Priority.NORMAL);

        assertThat(stop()).endsWith("may be lost: 1 slow or unreachable members' share of the last messages");
        assertThat(stopTime).isBetween(Duration.ofSeconds(22), Duration.ofSeconds(25));
    }

    @Test
    void writesAreGivenUpOnlyAtTheDeadline() {
        start(2);
        cluster.faults().thinLink(1, 125_000);
        var map = cluster.node(0).map("stock", Codecs.utf8());
        cluster.await(
                Flux.range(0, 600)
                        .concatMap(i -> map.put("k" + i, "x".repeat(10_000)))
                        .then(),
                LIMIT);

        String warnings = stop();
        if (cluster.node(1).map("stock", Codecs.utf8()).size() < 600) {
            assertThat(warnings).containsPattern("may be lost: \\d+ changes to maps and queues");
            assertThat(stopTime).isBetween(Duration.ofSeconds(22), Duration.ofSeconds(25));
        } else {
            assertThat(warnings).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 5", "false, 5", "false, 40"})
    void aRelayedMemberSeesALeaveAndGetsWhatIsPublishedAfterIt(boolean isRejected, int secondsBefore) {
        start(3);
        List<MembershipEvent.Type> events = new ArrayList<>();
        cluster.node(2).membership().subscribe(event -> events.add(event.type()));
        cut(isRejected);
        cluster.advance(Duration.ofSeconds(secondsBefore));

        cluster.await(cluster.node(0).leave(), Duration.ofMillis(100));
        assertThat(events).endsWith(MembershipEvent.Type.LEFT);
        for (int second = 0; second < 30; second++) {
            cluster.advance(Duration.ofSeconds(1));
            publish(1, 10, Priority.NORMAL);
        }

        assertThat(stop()).isEmpty();
        assertThat(stopTime).isLessThan(Duration.ofSeconds(1));
        cluster.advance(LIMIT);
        assertThat(received).isEqualTo(30);
        assertThat(gaps).isEmpty();
        assertThat(cluster.node(2).links()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aStopFindsARelayForALinkThatHasJustFailed(boolean isRejected) {
        start(3);
        cut(isRejected);
        publish(10, 10, Priority.NORMAL);

        assertThat(stop()).isEmpty();
        assertThat(stopTime).isLessThan(Duration.ofSeconds(6));
        assertThat(received).isEqualTo(10);
    }

    @Test
    void aRelayedPublisherThatIsKilledAfterItsLeaveLeavesAGap() {
        start(3);
        cut(true);
        cluster.advance(Duration.ofSeconds(5));
        cluster.await(cluster.node(0).leave(), LIMIT);
        publish(1, 10, Priority.NORMAL);
        cluster.advance(Duration.ofSeconds(3));

        cluster.crash(0);
        cluster.advance(Duration.ofSeconds(7));

        assertThat(received).isOne();
        assertThat(gaps).singleElement().matches(Gap::isOpenEnded);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRelayedSubscriberReleasesItsPublishersWhenItStops(boolean isRejected) {
        start(3);
        topic(0).with(SubscriberOptions.defaults().withBackpressure(LIMIT))
                .messages()
                .subscribe();
        cut(isRejected);
        cluster.advance(Duration.ofSeconds(5));
        assertThat(stop()).isEmpty();

        cluster.await(topic(2).publishAll(Flux.just("x".repeat(10_000)).repeat(500)), Duration.ofMillis(1_500));
    }

    private void cut(boolean isRejected) {
        if (isRejected) {
            cluster.faults().reject(Set.of(0), Set.of(2));
        } else {
            cluster.faults().partition(Set.of(0), Set.of(2));
        }
    }

    private void start(int members) {
        cluster = SimulatedCluster.builder().members(members).seed(1).start();
        cluster.awaitMembership(LIMIT);
        topic(1).messages().subscribe();
        topic(members - 1).deliveries().subscribe(delivery -> {
            if (delivery instanceof Gap<String> gap) {
                gaps.add(gap);
            } else {
                received++;
            }
        });
        cluster.advance(Duration.ofSeconds(7));
    }

    private Topic<String> topic(int member) {
        return cluster.node(member).topic("orders", Codecs.utf8());
    }

    private void publish(int count, int size, Priority priority) {
        cluster.await(topic(0).publishAll(Flux.just("x".repeat(size)).repeat(count - 1), priority), LIMIT);
    }

    /** Returns the warnings, among which is the summary if anything may be lost. */
    private String stop() {
        Duration start = cluster.time();
        List<String> lines = LogLines.of(
                "dev.grapevine.runtime.node.NodeShutdown",
                () -> cluster.await(cluster.node(0).stop(), LIMIT));
        stopTime = cluster.time().minus(start);
        return String.join("\n", lines);
    }
}
