package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.InitialSyncs;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.spring.support.FillingView;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.storage.SyncPolicy;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import reactor.test.StepVerifier;

class GrapevineHealthIndicatorTest {

    private final FakeGrapevine grapevine = new FakeGrapevine();
    private Health health = Health.unknown().build();

    @ParameterizedTest
    @EnumSource(
            value = JoinState.class,
            names = {"NEW", "BOUND", "LEFT"})
    void aNodeThatIsNotAMemberIsOutOfService(JoinState state) {
        grapevine.in(state);

        assertThat(health().getStatus()).isEqualTo(Status.OUT_OF_SERVICE);
        assertThat(health.getDetails()).containsEntry("state", state).containsEntry("cluster", "fake");
    }

    @Test
    void aNodeThatIsAloneIsUp() {
        grapevine.in(JoinState.ALONE);

        assertThat(health().getStatus()).isEqualTo(Status.UP);
        assertThat(health.getDetails())
                .containsEntry("members", 1)
                .containsEntry("joinState", JoinState.ALONE)
                .containsEntry("score", 0)
                .containsEntry("isolated", false)
                .doesNotContainKeys("seeds", "flapping", "linksFlapping");
        assertThat(health.getDetails().get("self")).asString().startsWith("self(");
    }

    @ParameterizedTest
    @EnumSource(
            value = JoinState.class,
            names = {"SEEKING", "ISOLATED"})
    void aNodeThatReachesNobodyIsUpAndSaysSo(JoinState state) {
        grapevine.in(state);

        assertThat(health().getStatus()).isEqualTo(Status.UP);
        assertThat(health.getDetails()).containsEntry("seeds", "unreachable").containsEntry("joinState", state);
    }

    @Test
    void aFullDiskAndDamagedFilesAreDetailsOfANodeThatStaysUp() {
        grapevine.in(JoinState.JOINED);
        assertThat(health().getDetails()).doesNotContainKey("storage");

        grapevine.storage = new StorageStatus(
                "/data", SyncPolicy.ALWAYS, 9, 3, "/data/2.log: No space left on device", List.of("1.log.damaged"));

        assertThat(health().getStatus()).isEqualTo(Status.UP);
        assertThat(health.getDetails()).containsEntry("storage", grapevine.storage);
    }

    @Test
    void whoIsIsolatedAndWhoFlapsIsTold() {
        grapevine.in(JoinState.ISOLATED);
        grapevine.health = new NodeHealth(
                8, true, List.of(FakeGrapevine.member(2, "other")), true, List.of(), List.of(), List.of(), List.of());

        assertThat(health().getStatus()).isEqualTo(Status.UP);
        assertThat(health.getDetails())
                .containsEntry("score", 8)
                .containsEntry("isolated", true)
                .containsEntry("flapping", List.of("other"))
                .containsEntry("linksFlapping", true);
    }

    @Test
    void theDetailsNameWrongClocks() {
        grapevine.in(JoinState.JOINED);
        grapevine.health = new NodeHealth(
                0,
                false,
                List.of(),
                false,
                List.of(),
                List.of(),
                List.of(FakeGrapevine.member(2, "fast")),
                List.of(FakeGrapevine.member(3, "slow")));

        assertThat(health().getDetails())
                .containsEntry("clocksAhead", List.of("fast"))
                .containsEntry("clocksBehind", List.of("slow"));
    }

    @Test
    void aNodeThatIsBeingFilledIsOutOfServiceAndSaysWhatItWaitsFor() {
        grapevine.in(JoinState.JOINED);
        grapevine.sync = InitialSyncs.of(InitialSync.Stage.SYNCING, List.of("carts"), 5, 9);
        assertThat(health().getStatus()).isEqualTo(Status.OUT_OF_SERVICE);
        assertThat(health.getDetails())
                .containsEntry("filling", new FillingView("FILLING", List.of("carts"), 5, 9, false));

        grapevine.sync = InitialSyncs.of(InitialSync.Stage.TIMED_OUT, List.of("carts"), 6, 9);
        assertThat(health().getStatus()).isEqualTo(Status.UP);
        assertThat(health.getDetails())
                .containsEntry("filling", new FillingView("TIMED_OUT", List.of("carts"), 6, 9, true));

        grapevine.sync = InitialSyncs.COMPLETE;
        assertThat(health().getStatus()).isEqualTo(Status.UP);
        assertThat(health.getDetails()).doesNotContainKey("filling");
    }

    @Test
    void theDetailsNameTheUnmetConditions() {
        Grapevine node = Grapevine.builder("shop").build();
        StepVerifier.create(
                        new GrapevineHealthIndicator(node, List.of()).health().delayUntil(result -> node.stop()))
                .assertNext(
                        result -> assertThat(result.getDetails()).containsEntry("unmetConditions", List.of("started")))
                .verifyComplete();
    }

    @Test
    void aRefusedNodeIsOutOfServiceAndGivesTheReason() {
        grapevine.in(JoinState.SEEKING);
        grapevine.sync = InitialSyncs.of(InitialSync.Stage.SEEKING, List.of("a: expired"), 0, 0);
        assertThat(health().getStatus()).isEqualTo(Status.OUT_OF_SERVICE);
        assertThat(health.getDetails())
                .containsEntry("seeds", "refused")
                .containsEntry("filling", new FillingView("SEEKING", List.of("a: expired"), 0, 0, false));
    }

    @Test
    void mapsThatDifferFromAPeersAreNamedAndChangeNoStatus() {
        grapevine.in(JoinState.JOINED);
        assertThat(health().getDetails()).doesNotContainKey("diverged");
        grapevine.health =
                new NodeHealth(0, false, List.of(), false, List.of("flags"), List.of(), List.of(), List.of());

        assertThat(health().getStatus()).isEqualTo(Status.UP);
        assertThat(health.getDetails()).containsEntry("diverged", List.of("flags"));
    }

    @Test
    void withTlsItTellsWhetherThereAreLinksWithoutAndWhenTheCertificateEnds() {
        grapevine.in(JoinState.JOINED);
        assertThat(health().getDetails()).doesNotContainKeys("plainLinks", "certificateDaysLeft");
        grapevine.tls = FakeGrapevine.tls();

        assertThat(health().getStatus()).isEqualTo(Status.UP);
        assertThat(health.getDetails()).containsEntry("plainLinks", 2).containsEntry("certificateDaysLeft", 10L);
    }

    @Test
    void aNodeThatFoundOthersCountsThem() {
        grapevine.in(JoinState.JOINED);
        grapevine.members.add(FakeGrapevine.member(2, "other"));

        assertThat(health().getStatus()).isEqualTo(Status.UP);
        assertThat(health.getDetails()).containsEntry("members", 2).doesNotContainKey("seeds");
    }

    @Test
    void aNodeWhosePlaceIsTakenIsDownUntilItFindsOthersAgain() {
        grapevine.in(JoinState.SUPERSEDED);

        assertThat(health().getStatus()).isEqualTo(Status.DOWN);
        assertThat(health.getDetails())
                .containsEntry("joinState", JoinState.SUPERSEDED)
                .containsEntry("members", 1)
                .doesNotContainKey("seeds");

        grapevine.in(JoinState.JOINED);

        assertThat(health().getStatus()).isEqualTo(Status.UP);
    }

    @Test
    void aNodeThatStoppedUnderARunningApplicationIsDown() {
        grapevine.in(JoinState.STOPPED);

        assertThat(health().getStatus()).isEqualTo(Status.DOWN);
    }

    private Health health() {
        StepVerifier.create(new GrapevineHealthIndicator(grapevine, List.of()).health())
                .assertNext(seen -> health = seen)
                .verifyComplete();
        return health;
    }
}
