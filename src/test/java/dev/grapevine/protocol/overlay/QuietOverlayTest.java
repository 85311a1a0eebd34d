package dev.grapevine.protocol.overlay;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An idle overlay is quiet, and still reconnects quickly. Clusters of 100 run only the views, which is much cheaper. */
@NullMarked
class QuietOverlayTest {

    private static final int MEMBERS = 100;

    private static final class NeighbourCounter implements SimulatedOverlay.Listener {
        long added;

        @Override
        public void neighbourUp(int member, int peer) {
            added++;
        }

        @Override
        public void neighbourDown(int member, int peer) {}
    }

    @Test
    void withoutRenewalsAnIdleOverlayNeitherDialsNorSends() {
        for (long seed = 1; seed <= TestScale.seeds(5); seed++) {
            ViewSettings views = ViewSettings.defaults().withRenewInterval(Duration.ofDays(365));
            SimulatedOverlay overlay = SimulatedOverlay.quiet(seed, views, true);
            overlay.joinOneByOne(MEMBERS);
            run(overlay, ofMinutes(1));
            long dials = overlay.dials;
            long frames = overlay.frames;

            run(overlay, ofMinutes(5));

            assertThat(overlay.dials).as("seed %d", seed).isEqualTo(dials);
            assertThat(overlay.frames).as("seed %d", seed).isEqualTo(frames);
            Map<Integer, Integer> degrees = new OverlayShape(overlay).degrees();
            assertThat(degrees.keySet()).isSubsetOf(9, 10);
            assertThat(degrees.get(10)).as("seed %d", seed).isGreaterThan(MEMBERS * 95 / 100);
        }
    }

    @Test
    void renewalsCostAMemberLessThanOneDialPerMinute() {
        for (long seed = 1; seed <= TestScale.seeds(5); seed++) {
            NeighbourCounter neighbours = new NeighbourCounter();
            SimulatedOverlay overlay = new SimulatedOverlay(seed, ViewSettings.defaults(), true, neighbours);
            settle(overlay);
            long dials = overlay.dials;
            neighbours.added = 0;

            run(overlay, ofMinutes(5));

            assertThat(overlay.dials - dials).as("seed %d", seed).isLessThan(5 * MEMBERS);
            assertThat(neighbours.added).as("seed %d", seed).isBetween(2L * MEMBERS, 5L * MEMBERS);
        }
    }

    /** A killed member is noticed at once, and a frozen one only by the failure detector. */
    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void theSurvivorsReconnectAsSoonAsTheyNoticeThatHalfHaveFailed(int secondsToNotice) {
        for (long seed = 1; seed <= TestScale.seeds(10); seed++) {
            SimulatedOverlay overlay = SimulatedOverlay.quiet(seed, ViewSettings.defaults(), true);
            settle(overlay);

            overlay.fail(overlay.drawAlive(0.5), ofSeconds(secondsToNotice));
            overlay.run(ofSeconds(secondsToNotice).plusMillis(100));

            OverlayShape shape = new OverlayShape(overlay);
            assertThat(shape.connected()).as("seed %d", seed).isEqualTo(1);
            assertThat(shape.degrees().firstKey()).as("seed %d", seed).isGreaterThanOrEqualTo(5);
        }
    }

    @Test
    @Tag("ci")
    void aMessageReachesBothSidesSoonAfterALongPartitionHeals() {
        int members = 16;
        SimulatedCluster cluster = start(members, 5);
        Set<Integer> reached = new HashSet<>();
        range(0, members).forEach(member -> cluster.node(member)
                .topic("t", Codecs.utf8())
                .messages()
                .subscribe(message -> reached.add(member)));
        cluster.partition(range(0, members / 2), range(members / 2, members));
        cluster.advance(ofMinutes(10));

        cluster.heal();
        cluster.advance(ofSeconds(3));
        cluster.await(cluster.node(0).topic("t", Codecs.utf8()).publish("healed"), ofSeconds(1));
        cluster.advance(ofSeconds(1));

        assertThat(reached).hasSize(members);
    }

    @Test
    @Tag("ci")
    void anIdleMemberSendsLittleMoreThanItsProbesAndTheirAnswers() {
        int members = 24;
        int seconds = 30;
        SimulatedCluster cluster = start(members, 10);
        long[] bytes = new long[members * members];
        countSends(cluster, bytes);

        long sends = 0;
        for (int step = 0; step < seconds * 50; step++) {
            cluster.advance(ofMillis(20));
            sends += countSends(cluster, bytes);
        }

        assertThat(sends / (double) (seconds * members)).isBetween(2.0, 2.4);
    }

    /** Returns in how many directions bytes were sent since the last call. */
    private static int countSends(SimulatedCluster cluster, long[] bytes) {
        int sends = 0;
        for (int pair = 0; pair < bytes.length; pair++) {
            long sent = cluster.bytesSent(pair / cluster.size(), pair % cluster.size());
            sends += sent == bytes[pair] ? 0 : 1;
            bytes[pair] = sent;
        }
        return sends;
    }

    private static SimulatedCluster start(int members, int activeView) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .encoding(false)
                .settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(activeView + 1)
                        .withViews(views -> views.withViews(activeView, 6 * activeView))))
                .start();
        cluster.advance(ofSeconds(30));
        cluster.awaitMembership(ofSeconds(1));
        return cluster;
    }

    private static Set<Integer> range(int from, int to) {
        return IntStream.range(from, to).boxed().collect(Collectors.toSet());
    }

    /** Runs until every member has renewed a neighbour. */
    private static void settle(SimulatedOverlay overlay) {
        overlay.joinOneByOne(MEMBERS);
        run(overlay, ViewSettings.defaults().renewInterval());
    }

    private static void run(SimulatedOverlay overlay, Duration duration) {
        for (long cycle = 0; cycle < duration.dividedBy(SimulatedOverlay.CYCLE); cycle++) {
            overlay.cycle();
        }
    }
}
