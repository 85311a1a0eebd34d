package dev.grapevine.runtime.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.grapevine.InitialSyncs;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.InitialSync;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class NodeLogTest {

    private static final Member SELF =
            new Member(new Origin(new MemberId(7, 7), 1), "till-1", new Address("10.0.0.1", 7946), "", Map.of());

    private final Logger logger = (Logger) LoggerFactory.getLogger(NodeLog.class);
    private final Level level = logger.getLevel();
    private final ListAppender<ILoggingEvent> appender = new ListAppender<>();
    private long nanos;
    private final NodeLog log = new NodeLog("shop", List.of("seed:7946"), () -> nanos, () -> 1);

    @BeforeEach
    void listen() {
        appender.start();
        logger.addAppender(appender);
        logger.setLevel(Level.INFO);
        log.bound("shop", SELF);
        appender.list.clear();
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(appender);
        logger.setLevel(level);
    }

    private List<String> lines() {
        return appender.list.stream()
                .map(event -> event.getLevel() + " " + event.getFormattedMessage())
                .toList();
    }

    @Test
    void seedsThatCannotBeReachedAreWarnedOfOnceAndOnlyAfterTwoSeconds() {
        log.joinChanged(new Effect.JoinChanged(JoinState.SEEKING));
        nanos += NodeLog.SEED_WARNING_DELAY.toNanos() - 1;
        log.tick();
        assertThat(lines()).isEmpty();
        nanos++;
        log.tick();
        log.tick();
        assertThat(lines()).containsExactly("WARN shop/till-1: no seed is reachable yet, retrying: [seed:7946]");
    }

    @Test
    void theSeedWarningSaysThatNoAddressWasFound() {
        log.seedsChanged(List.of());
        log.joinChanged(new Effect.JoinChanged(JoinState.SEEKING));
        nanos += NodeLog.SEED_WARNING_DELAY.toNanos();
        log.tick();
        assertThat(lines()).singleElement().asString().endsWith("retrying: the lookup has found no address");
    }

    @Test
    void whoFindsItsClusterWithinTwoSecondsWarnsOfNothing() {
        log.joinChanged(new Effect.JoinChanged(JoinState.SEEKING));
        log.joinChanged(new Effect.JoinChanged(JoinState.JOINED));
        nanos += NodeLog.SEED_WARNING_DELAY.toNanos();
        log.tick();
        assertThat(lines()).containsExactly("INFO shop/till-1: connected to other members");
    }

    @Test
    void whoLostAllOthersWarnsAndWhomAllOthersLeftDoesNot() {
        log.joinChanged(new Effect.JoinChanged(JoinState.ISOLATED, false));
        log.joinChanged(new Effect.JoinChanged(JoinState.ISOLATED, true));
        assertThat(lines())
                .containsExactly(
                        "WARN shop/till-1: isolated from all other members; trying to reconnect",
                        "INFO shop/till-1: all other members have left");
    }

    @Test
    void mapsThatDifferAreWarnedOfOnceAndTheirEndIsALine() {
        log.healthChanged(
                new NodeHealth(0, false, List.of(), false, List.of("flags", "x\ny"), List.of(), List.of(), List.of()));
        log.healthChanged(
                new NodeHealth(3, false, List.of(), false, List.of("flags", "x\ny"), List.of(), List.of(), List.of()));
        log.healthChanged(
                new NodeHealth(3, false, List.of(), false, List.of("flags"), List.of(), List.of(), List.of()));
        log.healthChanged(NodeHealth.GOOD);
        assertThat(lines())
                .containsExactly(
                        "WARN shop/till-1: maps [flags, x?y] have diverged from a peer's replica although both applied the same writes",
                        "INFO shop/till-1: all maps have converged again");
    }

    @Test
    void aWrongClockIsWarnedOfOnce() {
        List<Member> none = List.of();
        log.healthChanged(new NodeHealth(0, false, none, false, List.of(), none, List.of(SELF), none));
        log.healthChanged(new NodeHealth(0, false, none, false, List.of(), none, none, List.of(SELF)));
        log.healthChanged(new NodeHealth(1, false, none, false, List.of(), none, none, List.of(SELF)));
        assertThat(lines())
                .satisfiesExactly(
                        line -> assertThat(line).matches("WARN .*clocks of .till-1.* a minute ahead of the time .*"),
                        line -> assertThat(line).matches("WARN .*clocks of .till-1.* a minute behind the time .*"));
    }

    @Test
    void aNodeThatIsReadyBeforeItIsFilledSaysWhatIsMissingOnce() {
        syncChanged(InitialSyncs.of(InitialSync.Stage.SYNCING, List.of("carts"), 5, 9));
        syncChanged(InitialSyncs.of(InitialSync.Stage.TIMED_OUT, List.of("carts"), 7, 9), "data");
        syncChanged(InitialSyncs.of(InitialSync.Stage.TIMED_OUT, List.of("carts"), 8, 9));
        syncChanged(InitialSyncs.COMPLETE);
        assertThat(lines())
                .containsExactly(
                        "WARN shop/till-1: initial sync timed out; reporting ready with incomplete data ("
                                + "[carts] missing, 7 of 9 entries received). Unless the peer that has them is gone, consider raising readyTimeout"
                                + " (grapevine.maps.ready-timeout). Unmet conditions: [data]",
                        "INFO shop/till-1: initial sync completed after its timeout");
    }

    @Test
    void aRefusalIsLoggedOnceWithItsReasonAndTheOverride() {
        syncChanged(InitialSyncs.of(InitialSync.Stage.SEEKING, List.of("a: expired"), 0, 0));
        syncChanged(InitialSyncs.of(InitialSync.Stage.SEEKING, List.of("a: expired", "b: expired"), 0, 0));
        syncChanged(InitialSyncs.COMPLETE);
        assertThat(lines())
                .containsExactly(
                        "WARN shop/till-1: not ready because the cluster refuses this node: [a: expired]. Correct that cause."
                                + " It may lie with the peer, or with an outdated seed."
                                + " To start without the cluster's data instead, set readyWhenRefused (grapevine.maps.ready-when-refused)",
                        "INFO shop/till-1: refusals no longer delay readiness",
                        "INFO shop/till-1: ready as the only member; it has found no other so far");
    }

    @Test
    void aShortWaitIsNotLoggedEvenAfterALongOne() {
        waitFor("seeds", Duration.ofMillis(100));
        waitFor("grace-period", Duration.ofSeconds(5));
        waitFor("seeds", Duration.ofMillis(100));
        waitFor("members", Duration.ofMillis(100));
        waitFor("vote", Duration.ofSeconds(2));

        assertThat(lines())
                .containsExactly(
                        "INFO shop/till-1: not ready yet; waiting for a running cluster to find this node. That is normal for the first members. Otherwise, check the seeds (grapevine.seeds)");
    }

    @ParameterizedTest
    @CsvSource({
        "seeds, Check the seeds",
        "data, load and network",
        "lost-source, Check that member",
        "complete-source, See their logs",
        "members, can reach each other"
    })
    void aWaitThatLastsIsLoggedOnceWithItsRemedy(String condition, String remedy) {
        waitFor(condition, InitialSyncLog.QUIET_WAIT.minusNanos(1));
        waitFor("grace-period", Duration.ofSeconds(1));
        assertThat(lines()).isEmpty();

        waitFor(condition, Duration.ofNanos(1));
        assertThat(lines()).singleElement().asString().contains("not ready yet", remedy);

        waitFor(condition, Duration.ofMinutes(1));
        assertThat(lines()).hasSize(1);
    }

    private void waitFor(String condition, Duration time) {
        syncChanged(InitialSyncs.SEEKING, condition);
        nanos += time.toNanos();
        log.tick();
    }

    private void syncChanged(InitialSync progress, String... unmet) {
        log.initialSync()
                .changed(new InitialSync(
                        progress.stage(),
                        progress.missing(),
                        progress.entries(),
                        progress.expected(),
                        List.of(unmet),
                        List.of()));
    }

    @Test
    void aTimelySyncLogsOnlyThatTheNodeIsReady() {
        syncChanged(InitialSyncs.of(InitialSync.Stage.SYNCING, List.of("carts"), 5, 9));
        syncChanged(InitialSyncs.COMPLETE);
        assertThat(lines()).containsExactly("INFO shop/till-1: ready as the only member; it has found no other so far");
    }

    @Test
    void whatANodeTakesWithItIsWarnedOfWithItsNumber() {
        assertThat(log.leftBehind(0, false)).isFalse();
        assertThat(log.leftBehind(3, false)).isTrue();
        assertThat(lines())
                .containsExactly(
                        "WARN shop/till-1: stopping before any remaining member confirmed the last 3 changes to maps and queues;"
                                + " they may be lost");
    }

    @Test
    void theLastMemberDoesNotBlameARemainingOne() {
        log.joinChanged(new Effect.JoinChanged(JoinState.ISOLATED, true));
        log.joinChanged(new Effect.JoinChanged(JoinState.LEFT));
        log.leftBehind(3, false);
        assertThat(lines())
                .last()
                .asString()
                .startsWith("WARN shop/till-1: stopping as the last member, without storage");
    }

    @Test
    void aNodeThatWasForgottenSaysHowMuchItMadeAnew() {
        log.writesReissued(3);
        assertThat(lines())
                .containsExactly(
                        "WARN shop/till-1: the cluster pruned this member during a long partition; reissued 3 map writes and"
                                + " removals that only this member held");
    }

    @Test
    void aNodeThatEndsAloneWarnsOfNothing() {
        log.joinChanged(new Effect.JoinChanged(JoinState.ALONE));
        log.joinChanged(new Effect.JoinChanged(JoinState.LEFT));
        log.leftBehind(3, false);
        assertThat(lines())
                .last()
                .isEqualTo("INFO shop/till-1: stopping as the only member; 3 changes to maps and queues are discarded");
    }

    @Test
    void aStrangerForgesNoLine() {
        log.refusals()
                .refused(
                        new Address("10.0.0.2", 1),
                        DialFailure.FOREIGN_CLUSTER,
                        "y\nERROR shop/self: all members died");
        assertThat(lines()).singleElement().asString().doesNotContain("\n");
    }
}
