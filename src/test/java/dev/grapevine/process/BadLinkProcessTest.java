package dev.grapevine.process;

import static dev.grapevine.process.BadLinkCluster.IMPAIRED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.simulation.IsolationChecker;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The kernel impairs one member's link. The limits allow for a busy machine; the simulation checks the exact ones. */
@NullMarked
@Tag("full")
class BadLinkProcessTest {

    private static final Duration CATCH_UP = Duration.ofSeconds(40);

    @Test
    void aMemberOnAThinLinkDelaysOnlyItself() throws Exception {
        try (BadLinkCluster cluster = BadLinkCluster.create()) {
            cluster.start(3_000);
            cluster.network.limitBandwidth(IMPAIRED, 10);
            cluster.runFor(Duration.ofSeconds(TestScale.size(15, 45)));
            cluster.network.healLink(IMPAIRED);

            IsolationChecker checker = assertOthersUnharmed(cluster);
            assertThat(checker.longestImpairedDelay())
                    .as("the delay on the saturated link in ms")
                    .isGreaterThan(200);
        }
    }

    @Test
    void forgottenConnectionsAreReplacedWithoutARemoval() throws Exception {
        try (BadLinkCluster cluster = BadLinkCluster.create()) {
            cluster.start(50);
            cluster.network.forgetConnections(IMPAIRED);
            assertTrafficResumes(cluster);
        }
    }

    @Test
    void aMemberThatReachesOnlyOneOtherIsServedThroughIt() throws Exception {
        try (BadLinkCluster cluster = BadLinkCluster.create()) {
            cluster.start(50);
            cluster.network.isolateExceptFrom(IMPAIRED, 2);
            assertTrafficResumes(cluster);
        }
    }

    /** The fault is never healed. The lower limit shows that it took effect. */
    private static void assertTrafficResumes(BadLinkCluster cluster) {
        cluster.runFor(Duration.ofSeconds(TestScale.size(9, 30)));
        assertThat(assertOthersUnharmed(cluster).longestImpairedDelay())
                .as("the longest delay in ms")
                .isBetween(200L, 6_000L);
    }

    private static IsolationChecker assertOthersUnharmed(BadLinkCluster cluster) {
        IsolationChecker checker = cluster.finish(CATCH_UP);
        System.out.println("The longest delay was " + checker.longestHealthyDelay()
                + " ms among the healthy members, and " + checker.longestImpairedDelay() + " ms for the impaired one");
        assertThat(cluster.removals()).as("removals").isEmpty();
        assertThat(checker.violations(Duration.ofSeconds(2), Duration.ofSeconds(5), 1))
                .isEmpty();
        return checker;
    }
}
