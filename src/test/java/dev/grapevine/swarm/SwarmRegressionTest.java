package dev.grapevine.swarm;

import static dev.grapevine.swarm.Fault.Kind.KILL;
import static dev.grapevine.swarm.Fault.Kind.PARTITION;
import static dev.grapevine.swarm.Fault.Kind.REJECT;
import static dev.grapevine.swarm.Fault.Kind.REJECT_PAIR;
import static dev.grapevine.swarm.Fault.Kind.SCALE_OUT;
import static dev.grapevine.swarm.Fault.Kind.STOP;
import static dev.grapevine.swarm.Feature.LARGE_PAYLOADS;
import static dev.grapevine.swarm.Feature.LEASES;
import static dev.grapevine.swarm.Feature.MAPS;
import static dev.grapevine.swarm.Feature.ONE_SEED;
import static dev.grapevine.swarm.Feature.REQUESTS;
import static dev.grapevine.swarm.Feature.TOPICS;
import static dev.grapevine.swarm.Feature.ZONES;
import static dev.grapevine.swarm.Plan.plan;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Plans that have exposed a bug. Unlike seeds, they stay the same when the swarm test gains a feature. */
class SwarmRegressionTest {

    @Test
    void theOnlySeedHasTheClustersStateWhenItIsReadyAgain() {
        verify(plan(1L, 3, MAPS, LEASES, ONE_SEED).fault(STOP, 10000, 5000, 0));
    }

    @Test
    void aMemberThatStartsCutOffReceivesTheMessagesOfItsLifetime() {
        verify(plan(67L, 2, TOPICS, ONE_SEED).fault(REJECT, 0, 28841, 1).fault(KILL, 0, 2145, 0));
    }

    @Test
    void aMemberThatStartsCutOffGetsAGapForAnOlderPublisherThatStopsMeanwhile() {
        verify(plan(1L, 3, TOPICS)
                .fault(KILL, 6000, 2000, 2)
                .fault(PARTITION, 7000, 25000, 2)
                .fault(STOP, 25000, 10000, 1));
    }

    @Test
    void smallMessagesDoNotOvertakeLargeOnes() {
        verify(plan(1L, 2, TOPICS, LARGE_PAYLOADS).fault(SCALE_OUT, 10000, 20000, 0));
    }

    @Test
    void requestsAndLocksWorkOverARelayBetweenZones() {
        verify(plan(1L, 6, TOPICS, REQUESTS, LEASES, ZONES).fault(REJECT_PAIR, 8000, 20000, 2));
    }

    @Test
    void oneOfTwoLeadersWithEqualTokensResignsAfterAPartition() {
        verify(plan(1926L, 2, LEASES).fault(REJECT, 4553, 10000, 1));
    }

    private static void verify(Plan plan) {
        assertThat(new SwarmRun(plan).execute().audit.violations).isEmpty();
    }
}
