package dev.grapevine.swarm;

import static dev.grapevine.swarm.Fault.Aim.FINISHER;
import static dev.grapevine.swarm.Fault.Aim.HOLDER;
import static dev.grapevine.swarm.Fault.Aim.JOINER;
import static dev.grapevine.swarm.Fault.Aim.LEAVER;
import static dev.grapevine.swarm.Fault.Kind.DEPLOY;
import static dev.grapevine.swarm.Fault.Kind.FAST_CLOCK;
import static dev.grapevine.swarm.Fault.Kind.FORGET_CONNECTIONS;
import static dev.grapevine.swarm.Fault.Kind.FULL_DISK;
import static dev.grapevine.swarm.Fault.Kind.KILL;
import static dev.grapevine.swarm.Fault.Kind.LEAVE_AND_STOP;
import static dev.grapevine.swarm.Fault.Kind.LOSE_DISK;
import static dev.grapevine.swarm.Fault.Kind.LOSSY_LINK;
import static dev.grapevine.swarm.Fault.Kind.ONE_WAY;
import static dev.grapevine.swarm.Fault.Kind.PARTITION;
import static dev.grapevine.swarm.Fault.Kind.PARTITION_PAIR;
import static dev.grapevine.swarm.Fault.Kind.PAUSE;
import static dev.grapevine.swarm.Fault.Kind.POWER_CUT;
import static dev.grapevine.swarm.Fault.Kind.REJECT;
import static dev.grapevine.swarm.Fault.Kind.REJECT_PAIR;
import static dev.grapevine.swarm.Fault.Kind.SCALE_OUT;
import static dev.grapevine.swarm.Fault.Kind.SLOW_CLOCK;
import static dev.grapevine.swarm.Fault.Kind.STOP;
import static dev.grapevine.swarm.Fault.Kind.STOP_AND_KILL;
import static dev.grapevine.swarm.Fault.Kind.THIN_LINK;
import static dev.grapevine.swarm.Feature.BACKPRESSURE;
import static dev.grapevine.swarm.Feature.CLOCK_SKEW;
import static dev.grapevine.swarm.Feature.EXPECTED_MEMBERS;
import static dev.grapevine.swarm.Feature.JOBS;
import static dev.grapevine.swarm.Feature.LARGE_PAYLOADS;
import static dev.grapevine.swarm.Feature.LEASES;
import static dev.grapevine.swarm.Feature.LOW_MAX_PEERS;
import static dev.grapevine.swarm.Feature.MAPS;
import static dev.grapevine.swarm.Feature.OLD_CLUSTER;
import static dev.grapevine.swarm.Feature.ONE_SEED;
import static dev.grapevine.swarm.Feature.RATE_LIMITS;
import static dev.grapevine.swarm.Feature.REQUESTS;
import static dev.grapevine.swarm.Feature.STABLE_IDS;
import static dev.grapevine.swarm.Feature.STORAGE;
import static dev.grapevine.swarm.Feature.SYNC_ALWAYS;
import static dev.grapevine.swarm.Feature.TOPICS;
import static dev.grapevine.swarm.Feature.TTL;
import static dev.grapevine.swarm.Feature.WRONG_CLOCK;
import static dev.grapevine.swarm.Feature.ZONES;
import static dev.grapevine.swarm.Plan.plan;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Plans that have exposed a bug. Unlike seeds, they stay the same when the swarm test gains a feature. */
@Tag("ci")
class SwarmRegressionTest {

    @Test
    void theOnlySeedHasTheClustersStateWhenItIsReadyAgain() {
        verify(plan(1L, 3, MAPS, LEASES, Feature.LEASES_OF_ALL, ONE_SEED).fault(STOP, 10000, 5000, 0));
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
        verify(plan(1L, 6, TOPICS, REQUESTS, LEASES, Feature.LEASES_OF_ALL, ZONES)
                .fault(REJECT_PAIR, 8000, 20000, 2));
    }

    @Test
    void oneOfTwoLeadersWithEqualTokensResignsAfterAPartition() {
        verify(plan(1926L, 2, LEASES, Feature.LEASES_OF_ALL).fault(REJECT, 4553, 10000, 1));
    }

    @Test
    void aLeaveThatAPartitionCutsShortIsAGapInPartialViewMode() {
        verify(plan(
                        886L,
                        5,
                        BACKPRESSURE,
                        MAPS,
                        TTL,
                        REQUESTS,
                        JOBS,
                        EXPECTED_MEMBERS,
                        ZONES,
                        OLD_CLUSTER,
                        LOW_MAX_PEERS)
                .fault(PARTITION_PAIR, 14045, 12278, 4)
                .fault(ONE_WAY, 25147, 20048, 2)
                .fault(THIN_LINK, 12724, 11786, 0, 1, 2, 3)
                .fault(SCALE_OUT, 5509, 22222, 3, 4, 0, 1));
    }

    @Test
    void messagesAfterALeaveAreAGapIfTheLinkFallsSilent() {
        verify(plan(
                        896L,
                        6,
                        TOPICS,
                        REQUESTS,
                        JOBS,
                        LEASES,
                        LARGE_PAYLOADS,
                        EXPECTED_MEMBERS,
                        ONE_SEED,
                        ZONES,
                        LOW_MAX_PEERS,
                        STABLE_IDS)
                .fault(LEAVE_AND_STOP, 24578, 17518, 0)
                .fault(POWER_CUT, 20646, 2545, 1)
                .fault(REJECT, 42140, 24069, 1, 2, 3, 4, 5)
                .fault(DEPLOY, 42406, 32256, 2)
                .fault(PARTITION, 24614, 20431, 3)
                .fault(ONE_WAY, 13637, 34592, 0, 1, 2, 3, 4));
    }

    @Test
    void aPublisherThatDiesAsTwoSidesFirstMeetIsAGap() {
        verify(plan(1548L, 4, TOPICS, MAPS, JOBS, LARGE_PAYLOADS, LOW_MAX_PEERS)
                .fault(KILL, 20120, 12827, 3)
                .fault(REJECT, 27876, 2161, 3, 0)
                .fault(PARTITION, 0, 20052, 1)
                .fault(DEPLOY, 20113, 2381, 2)
                .fault(REJECT, 31392, 376, 2));
    }

    @Test
    void aLongPauseExplainsAcceptingAStaleVerdict() {
        verify(plan(
                        972L,
                        3,
                        TTL,
                        LARGE_PAYLOADS,
                        EXPECTED_MEMBERS,
                        ZONES,
                        SYNC_ALWAYS,
                        OLD_CLUSTER,
                        LOW_MAX_PEERS,
                        STABLE_IDS)
                .fault(FULL_DISK, 0, 29045, 1)
                .fault(PAUSE, 5777, 38843, 2)
                .fault(PARTITION, 29252, 11847, 1, 2));
    }

    @Test
    void aRouteThatIsOpenedByCreditStillBringsTheMessagesOfTheReadersLifetime() {
        verify(plan(851552L, 3, BACKPRESSURE, MAPS)
                .fault(REJECT, 23134, 2274, 0)
                .fault(POWER_CUT, 22742, 1284, 2)
                .fault(REJECT_PAIR, 23139, 22030, 2));
    }

    @Test
    void aReplyToAHelloThatALossyLinkDelaysHidesNoMessageOfTheReadersLifetime() {
        verify(plan(174L, 2, TOPICS, LEASES, Feature.LEASES_OF_ALL, ONE_SEED, STORAGE)
                .fault(REJECT_PAIR, 8728, 33816, 0)
                .fault(LOSSY_LINK, 14261, 37767, 1)
                .fault(KILL, 4108, 10388, 1)
                .fault(DEPLOY, 31028, 10068, 0));
    }

    @Test
    void aDialToAMemberThatIsKilledMeanwhileFailsPromptly() {
        verify(plan(970803L, 3, LEASES, Feature.LEASES_OF_ALL, SYNC_ALWAYS, OLD_CLUSTER)
                .fault(POWER_CUT, 12155, 7144, 2)
                .fault(REJECT, 25119, 1512, 2, 0, 1)
                .fault(SLOW_CLOCK, 27786, 20615, 2)
                .fault(FULL_DISK, 27431, 713, 2)
                .fault(FORGET_CONNECTIONS, 24517, 982, 1)
                .fault(LOSE_DISK, 19300, 11423, 0));
    }

    @Test
    void aLeaveReachesAMemberWithoutALinkToTheLeaver() {
        verify(plan(970765L, 6, BACKPRESSURE, MAPS, LARGE_PAYLOADS, EXPECTED_MEMBERS, ONE_SEED, ZONES, LOW_MAX_PEERS)
                .fault(LEAVE_AND_STOP, 30619, 422, 2)
                .fault(KILL, 13890, 25156, 3)
                .fault(KILL, 26085, 31596, 3)
                .fault(LEAVE_AND_STOP, 57770, 27710, 1));
    }

    @Test
    void aNewMemberInPartialViewModeStopsWithoutWaitingForSeedsThatItDoesNotDial() {
        verify(plan(971542L, 5, TOPICS, REQUESTS, LARGE_PAYLOADS, STORAGE, OLD_CLUSTER, LOW_MAX_PEERS, WRONG_CLOCK)
                .fault(DEPLOY, 19629, 24868, 4));
    }

    @Test
    void aPausedMemberWithAFastClockGetsAGapForAPublisherThatCameAndWent() {
        verify(plan(980004L, 2, BACKPRESSURE, STORAGE)
                .fault(FAST_CLOCK, 0, 26055, 1)
                .fault(SCALE_OUT, 29542, 1299, 1)
                .fault(PAUSE, 11759, 32545, 1));
    }

    @Test
    void aJoinerGetsAGapForAPublisherThatItsSideHadDeclaredDeadTooEarly() {
        verify(plan(980974L, 5, TOPICS, REQUESTS, ZONES, SYNC_ALWAYS, OLD_CLUSTER)
                .fault(REJECT, 10336, 35770, 2, 3, 4)
                .fault(PARTITION_PAIR, 8680, 13546, 2)
                .fault(LOSE_DISK, 22228, 11094, 3)
                .fault(PAUSE, 24584, 861, 1)
                .fault(STOP_AND_KILL, 6124, 9689, 1)
                .fault(LOSE_DISK, 25199, 2055, 4));
    }

    @Test
    void aMemberThatWasRefusedForItsPredecessorsAddressRetransmitsOnceItIsAdmitted() {
        verify(plan(1754L, 6, TOPICS, STORAGE, CLOCK_SKEW)
                .fault(FORGET_CONNECTIONS, 6544, 17850, 5)
                .fault(STOP_AND_KILL, 7211, 677, 1)
                .fault(FULL_DISK, 15856, 20306, 1));
    }

    @Test
    void aMemberThatWasDeployedDuringAPauseRetransmitsOnceItIsAdmitted() {
        verify(plan(990682L, 6, BACKPRESSURE)
                .fault(PAUSE, 20892, 22265, 0)
                .fault(FORGET_CONNECTIONS, 30873, 2127, 0)
                .fault(DEPLOY, 24189, 6614, 5));
    }

    @Test
    void aMemberThatWasDeclaredDeadAndThenRefusedRetransmitsOnceItIsAdmitted() {
        verify(plan(48L, 4, TOPICS)
                .fault(PAUSE, 9192, 24000, 0)
                .fault(FORGET_CONNECTIONS, 19229, 0, 0)
                .fault(DEPLOY, 10358, 0, 3)
                .fault(PARTITION, 21212, 12500, 3));
    }

    @Test
    void aRateLimitHoldsWhenBothEndsHaveReleasedTheLinkToItsOwner() {
        verify(plan(2003712L, 6, LOW_MAX_PEERS, RATE_LIMITS).fault(PARTITION, 26077, 20723, 1, 2, 3, 4, 5));
    }

    @Test
    void aRateLimitHoldsWhenTheRedialsAfterALongPauseReorderCalls() {
        verify(PlanGenerator.mixed(1958));
    }

    @Test
    void aRequestThatSeeksAResponderDuringAStopFailsWithATypedError() {
        verify(plan(1113524L, 6, REQUESTS, JOBS, LOW_MAX_PEERS, CLOCK_SKEW)
                .fault(DEPLOY, 16476, 2985, 0)
                .fault(KILL, 7674, 21317, 0)
                .fault(FULL_DISK, 16516, 1367, 5)
                .fault(PARTITION_PAIR, 28791, 19910, 4)
                .fault(ONE_WAY, 16597, 15540, 5, 2));
    }

    @Test
    void messagesThatAZoneRelaysAfterALeaveRequireAnotherFinalDigest() {
        verify(plan(181L, 4, BACKPRESSURE, ZONES)
                .fault(REJECT, 8000, 8997, Fault.Aim.LEAVER, 0)
                .fault(LEAVE_AND_STOP, 8001, 500, 3));
    }

    @Test
    void aPublisherWithManyTopicsResendsWhatAStalledLinkHasLost() {
        verify(plan(172L, 4, BACKPRESSURE, Feature.SMALL_BUFFERS, Feature.CAUSAL_TOPICS)
                .fault(ONE_WAY, 14188, 17978, 3, 0));
    }

    @Test
    void aKeyedJobOfAMemberThatHasLeftDoesNotOverlapWithAnother() {
        verify(plan(95L, 3, JOBS, EXPECTED_MEMBERS, Feature.SHORT_LOG, Feature.BUSY)
                .fault(POWER_CUT, 8000, 471, HOLDER, 0)
                .fault(STOP, 23556, 500, 2)
                .fault(DEPLOY, 28079, 267, LEAVER, 0)
                .fault(LEAVE_AND_STOP, 28080, 500, 1)
                .fault(DEPLOY, 44000, 109, JOINER, 0)
                .fault(STOP, 44001, 500, 0)
                .fault(PARTITION, 59628, 3037, LEAVER, 0)
                .fault(STOP, 59629, 500, 2)
                .fault(POWER_CUT, 70616, 10431, LEAVER, 0)
                .fault(STOP, 70617, 500, 1)
                .fault(PARTITION, 97138, 481, FINISHER, 0)
                .fault(LEAVE_AND_STOP, 97265, 259, LEAVER, 0)
                .fault(LEAVE_AND_STOP, 97266, 500, 1)
                .fault(PARTITION, 98064, 24155, HOLDER, 0));
    }

    @Test
    void aReplyDoesNotOvertakeTheMessageOfAMemberThatHasJustJoined() {
        verify(plan(26L, 5, Feature.CAUSAL_TOPICS, Feature.BUSY).fault(Fault.Kind.SCALE_OUT, 8000, 1996, FINISHER, 3));
    }

    @Test
    void aMemberThatStartedWithASlowClockAwaitsItsPredecessorOnlyOnce() {
        verify(plan(71L, 3, Feature.CAUSAL_TOPICS, Feature.BUSY)
                .fault(SLOW_CLOCK, 226477, 9470, LEAVER, 0)
                .fault(LEAVE_AND_STOP, 226478, 500, 0)
                .fault(KILL, 238658, 453, HOLDER, 0)
                .fault(KILL, 68366, 83971, 0));
    }

    @Test
    void anOldDirectoryDoesNotOutvoteAClusterThatHasLostAllItsDisks() {
        verify(plan(760L, 4, EXPECTED_MEMBERS, STORAGE, Feature.ATOMIC_MAPS)
                .fault(SCALE_OUT, 143735, 257, FINISHER, 0)
                .fault(LOSE_DISK, 159441, 8329, LEAVER, 0, 1, 2, 3)
                .fault(SCALE_OUT, 222305, 10682, 0));
    }

    @Test
    void onlyOneOfTheLastMembersAdoptsTheJobsOfAnother() {
        verify(plan(306L, 3, JOBS)
                .fault(LEAVE_AND_STOP, 236099, 1024, JOINER, 0, 1, 2)
                .fault(STOP, 236100, 500, 2)
                .fault(ONE_WAY, 238057, 5430, HOLDER, 0));
    }

    @Test
    void aMemberThatHasReachedNoSeedFoundsNoVoterSetWhileItStops() {
        verify(plan(1L, 3, ONE_SEED, Feature.ATOMIC_MAPS, Feature.BUSY)
                .fault(KILL, 8000, 30000, 0)
                .fault(SCALE_OUT, 12000, 3000, 0));
    }

    @Test
    void aReplacementEvictsWhatItsPredecessorCommittedAfterItsStop() {
        verify(plan(1L, 3, Feature.HIBERNATE_CACHE).fault(STOP, 10000, 5000, 2).fault(STOP, 50000, 1000, 1));
    }

    @Test
    void anOnlyInstanceEvictsWhatItsPredecessorCommittedAfterItsStop() {
        verify(plan(1L, 1, Feature.HIBERNATE_CACHE).fault(STOP, 5000, 1000, 0).fault(STOP, 50000, 1000, 0));
    }

    private static void verify(Plan plan) {
        assertThat(new SwarmRun(plan).execute().audit.violations).isEmpty();
    }
}
