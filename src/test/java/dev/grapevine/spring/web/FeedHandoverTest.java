package dev.grapevine.spring.web;

import static dev.grapevine.spring.web.StreamCluster.LONG;
import static dev.grapevine.spring.web.StreamEvent.Kind.RESET;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.header.Headers;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Priority;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

class FeedHandoverTest {

    private final StreamCluster site = new StreamCluster(3);
    private final SimulatedCluster cluster = site.cluster;

    private void deploy() {
        for (int node = 0; node < 3; node++) {
            site.stop(node);
            site.restart(node);
        }
    }

    @Test
    void aPageThatIsOfflineDuringTwoDeploysMissesNothing() {
        Browser<String> browser = site.open(site.select(0, "ann"));
        site.notify(1, "ann:1");
        browser.disconnect();
        site.notify(2, "ann:2", "bob:x");
        site.notify(0, "ann:3");
        deploy();
        site.notify(1, "ann:4");
        deploy();

        site.connect(browser, site.select(2, "ann"));
        site.notify(0, "ann:5");
        cluster.advance(Duration.ofMinutes(7));
        site.connect(browser, site.select(1, "ann"));
        cluster.advance(LONG);

        assertThat(browser.seen()).containsExactly("ann:1", "ann:2", "ann:3", "ann:4", "ann:5");
    }

    @Test
    void recentMessagesSurviveADeployInOrderUntilTheirRetentionEnds() {
        for (int line = 1; line <= 5; line++) {
            site.notify(line % 3, "room:" + line);
        }
        cluster.advance(Duration.ofMinutes(3));
        deploy();

        assertThat(site.open(site.select(2, "room").withRecent(4)).seen())
                .containsExactly("room:2", "room:3", "room:4", "room:5");
        cluster.advance(Duration.ofSeconds(130));
        assertThat(site.open(site.select(2, "room").withRecent(4)).seen()).isEmpty();
    }

    @Test
    void aCrashIsStillReportedAfterADeploy() {
        Browser<String> browser = site.open(site.select(0, "ann"));
        browser.disconnect();
        site.notify(2, "ann:1");
        site.crash(2);
        cluster.advance(Duration.ofSeconds(30));
        site.restart(2);
        deploy();

        site.connect(browser, site.select(0, "ann"));
        cluster.advance(LONG);

        assertThat(browser.seen()).containsExactly(RESET, "ann:1");
    }

    @Test
    void aNewInstanceReceivesWhatAMemberPublishesAfterItHasLeft() {
        site.notify(0, "ann:1");
        site.stop(2);
        cluster.await(cluster.node(0).leave(), LONG);
        cluster.restart(2);
        cluster.await(cluster.node(2).ready(), LONG);
        Browser<String> browser = site.open(site.select(2, "ann"));

        site.notify(0, "ann:while draining");
        cluster.advance(Duration.ofSeconds(3));

        assertThat(browser.seen()).containsExactly("ann:while draining");
    }

    @Test
    void anInstanceThatGetsNoCopyResetsOlderCursors() {
        Browser<String> browser = site.open(site.select(0, "ann"));
        browser.disconnect();
        site.notify(2, "ann:1");
        site.stop(2);
        site.streams(0).stop();
        site.streams(1).stop();
        site.restart(2);

        site.connect(browser, site.select(2, "ann"));

        assertThat(browser.seen()).containsExactly(RESET);
    }

    @Test
    void aCopyKeepsHeadersGapsLargeValuesAndAgesOnAnotherClock() {
        var codec = site.topic(0, "news").envelopes().codec();
        Envelope<String> large = new Envelope<>("x".repeat(100_000), Headers.of("tenant", "acme"));
        Origin publisher = new Origin(new MemberId(1, 2), 3);
        LongFunction<BufferCopy<Envelope<String>>> at = now -> new BufferCopy<>(
                new ReplayBuffer.Lineage(List.of(7, 8), now - 900),
                0,
                List.of(new BufferCopy.Stream(publisher, Priority.CRITICAL, 4, now - 20, 0)),
                List.of(new BufferCopy.Item<>(0, 5, now - 50, large), new BufferCopy.Item<>(0, 9, now, null)));

        List<byte[]> chunks = Objects.requireNonNull(HandoverFormat.encode(at.apply(1_000), codec, 1_000)
                .collectList()
                .block());

        assertThat(chunks).allMatch(chunk -> chunk.length <= 32 << 10);
        assertThat(HandoverFormat.decode(chunks, codec, 77_000)).isEqualTo(at.apply(77_000));
    }
}
