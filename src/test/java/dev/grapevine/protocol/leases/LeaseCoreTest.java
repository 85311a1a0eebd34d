package dev.grapevine.protocol.leases;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.leases.Claim.State;
import dev.grapevine.protocol.leases.LeaseCore.Outcome;
import dev.grapevine.protocol.leases.LeaseCore.Request;
import dev.grapevine.protocol.leases.LeaseEffect.Confirm;
import dev.grapevine.protocol.leases.LeaseEffect.Granted;
import dev.grapevine.protocol.leases.LeaseEffect.Held;
import dev.grapevine.protocol.leases.LeaseEffect.Lost;
import dev.grapevine.protocol.leases.LeaseEffect.Reason;
import dev.grapevine.protocol.leases.LeaseEffect.Refused;
import dev.grapevine.protocol.leases.LeaseEffect.Released;
import dev.grapevine.protocol.leases.LeaseEffect.Renewed;
import dev.grapevine.protocol.leases.LeaseEffect.Stalled;
import dev.grapevine.protocol.leases.LeaseEffect.Write;
import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.protocol.step.Time;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class LeaseCoreTest {

    private static final LeaseTerms MAJORITY = new LeaseTerms(Quorum.MAJORITY, SECONDS.toNanos(10));
    private static final LeaseTerms ALL = new LeaseTerms(Quorum.ALL, SECONDS.toNanos(10));
    private static final long EXPIRY = MILLISECONDS.toNanos(9_500);
    private static final ClaimKey OWN = new ClaimKey("a/", "self");
    private static final ClaimKey RIVAL = new ClaimKey("a/", "rival");

    private final LeaseCore core = new LeaseCore("self", Quorum.MAJORITY, at(0));

    /** The wall clock stands still, so that tokens start at 1. */
    private static Time at(long millis) {
        return new Time(MILLISECONDS.toNanos(millis), 0);
    }

    private static Request request(long id) {
        return new Request(id, "a/", MAJORITY, Request.INDEFINITELY);
    }

    private static Write write(ClaimKey key, State state, long token, long version, long ticket) {
        return new Write(key, new Claim(state, token, version, ticket, EXPIRY, EXPIRY));
    }

    private static Confirm call(long id, boolean reads) {
        return new Confirm(id, Quorum.MAJORITY, reads, LeaseCore.CALL_NANOS);
    }

    private static Confirm renewal(long id, Quorum quorum) {
        return new Confirm(id, quorum, false, MILLISECONDS.toNanos(4_250));
    }

    private List<LeaseEffect> step(long millis, Runnable inputs) {
        core.begin(List.of(), at(millis));
        inputs.run();
        return core.end();
    }

    private List<LeaseEffect> observe(long millis, Write... changes) {
        core.begin(List.of(changes), at(millis));
        return core.end();
    }

    private List<LeaseEffect> confirm(long millis, long id) {
        return step(millis, () -> core.confirmed(id, Outcome.CONFIRMED));
    }

    private void hold(LeaseTerms terms) {
        step(0, () -> core.acquire(new Request(1, "a/", terms, 0)));
        confirm(1, 1);
        assertThat(observe(11)).containsExactly(write(OWN, State.HELD, 64, 2, 0));
    }

    @Test
    void aBriefLockTakesOneConfirmation() {
        assertThat(step(0, () -> core.acquire(request(1))))
                .containsExactly(write(OWN, State.CLAIMED, 64, 1, 0), call(1, true));
        assertThat(confirm(1, 1)).containsExactly(new Granted(1, 1, at(0)));
        assertThat(step(2, () -> core.release(request(1), 0)))
                .containsExactly(write(OWN, State.RELEASED, 1, 2, 0), new Released(1));
        assertThat(observe(5_000)).isEmpty();
    }

    @Test
    void theReleaseOfABriefLockForestallsItsMarkEvenInALateStep() {
        step(0, () -> core.acquire(request(1)));
        confirm(1, 1);

        assertThat(step(3_000, () -> core.release(request(1), 0)))
                .containsExactly(write(OWN, State.RELEASED, 1, 2, 0), new Released(1));
    }

    @Test
    void aStopWithdrawsAClaimInFlight() {
        step(0, () -> core.acquire(request(1)));

        assertThat(step(1, () -> core.abort(true)))
                .containsExactly(write(OWN, State.RELEASED, 0, 2, 0), new LeaseEffect.Refused(1, Reason.STOPPING));
    }

    @Test
    void aWithdrawnClaimIsNotGrantedToALaterRequest() {
        step(0, () -> core.acquire(request(1)));
        step(1, () -> core.abort(true));
        step(1, () -> core.acquire(request(2)));

        assertThat(confirm(2, 1)).noneMatch(Granted.class::isInstance);
    }

    @Test
    void theNextHolderRemovesAnExpiredClaimSoThatNewMembersDoNotWaitForIt() {
        observe(0, write(RIVAL, State.HELD, 7, 1, 0));
        step(9_500, () -> core.acquire(request(1)));

        assertThat(confirm(9_501, 1)).containsExactly(new Write(RIVAL, null), new Granted(1, 8, at(9_500)));
    }

    @Test
    void aMemberNeedsNoTimerWhileThereIsNothingToSweep() {
        observe(0);
        assertThat(core.untilStep()).isEqualTo(Long.MAX_VALUE);

        observe(23_000, write(RIVAL, State.RELEASED, 7, 1, 0));
        assertThat(core.untilStep()).isEqualTo(SECONDS.toNanos(7));

        observe(70_000);
        assertThat(confirm(70_001, 1)).containsExactly(new Write(RIVAL, null));
        assertThat(core.untilStep()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void theReleaseOfALockThatWasMarkedAsHeldIsConfirmed() {
        hold(MAJORITY);

        assertThat(step(20, () -> core.release(request(1), 0)))
                .containsExactly(write(OWN, State.RELEASED, 1, 3, 0), call(2, false));
        assertThat(confirm(21, 2)).containsExactly(new Released(1));
    }

    @Test
    void anUnconfirmedReleaseEndsOnceAfterASecond() {
        hold(MAJORITY);
        step(100, () -> core.release(request(1), 0));

        assertThat(observe(1_100)).containsExactly(new Released(1));
        assertThat(confirm(1_200, 2)).isEmpty();
    }

    @Test
    void aClaimantThatSeesAnotherWithdrawsUntilThatOneReleases() {
        step(0, () -> core.acquire(request(1)));
        observe(1, write(RIVAL, State.CLAIMED, 64, 1, 0));

        assertThat(confirm(2, 1)).containsExactly(write(OWN, State.WAITING, 0, 2, 1));
        assertThat(observe(3, write(RIVAL, State.RELEASED, 7, 2, 0)))
                .containsExactly(write(OWN, State.CLAIMED, 71, 3, 1), call(2, true));
    }

    @Test
    void onlyAReadShowsThatALeaseIsHeld() {
        observe(0, write(RIVAL, State.HELD, 64, 1, 0));

        assertThat(step(1, () -> core.acquire(new Request(1, "a/", MAJORITY, 0))))
                .containsExactly(call(1, true));
        assertThat(confirm(2, 1)).containsExactly(new Held(1, "rival"));
    }

    @Test
    void afterAFailureAMemberReadsBeforeItClaimsAgain() {
        step(0, () -> List.of(request(1), new Request(2, "a/", MAJORITY, 0)).forEach(core::acquire));

        assertThat(step(3_000, () -> core.confirmed(1, Outcome.FAILED)))
                .containsExactly(
                        write(OWN, State.RELEASED, 0, 2, 0), new Stalled(1), new Refused(2, Reason.UNCONFIRMED));
        assertThat(observe(3_200)).containsExactly(call(2, true));
    }

    @Test
    void aLockPassesToLocalWaitersUntilItsTokensAreUsedUp() {
        step(0, () -> IntStream.rangeClosed(1, 65).forEach(id -> core.acquire(request(id))));
        confirm(1, 1);
        observe(1, write(RIVAL, State.WAITING, 0, 1, 1));

        for (long id = 1; id < 64; id++) {
            Request holder = request(id);
            assertThat(step(2, () -> core.release(holder, 0)))
                    .containsExactly(new Granted(id + 1, id + 1, at(0)), new Released(id));
        }
        assertThat(step(2, () -> core.release(request(64), 0)))
                .containsExactly(write(OWN, State.WAITING, 64, 2, 2), new Released(64));
    }

    @Test
    void aLateConfirmationDoesNotReviveALease() {
        hold(MAJORITY);
        assertThat(observe(2_000)).containsExactly(write(OWN, State.HELD, 64, 3, 0), renewal(2, Quorum.MAJORITY));

        assertThat(confirm(8_500, 2)).containsExactly(new Lost(1, Reason.UNCONFIRMED));
        assertThat(observe(20_000)).isEmpty();
    }

    @Test
    void aLeaseThatItsHolderSawExpireIsNoLongerRenewed() {
        hold(MAJORITY);

        assertThat(step(2_000, () -> core.expired(request(1)))).containsExactly(new Lost(1, Reason.UNCONFIRMED));
    }

    @Test
    void underAllHalfOfTheMembersRenewALeaseUntilItsHolderLeaves() {
        hold(ALL);

        assertThat(observe(2_000))
                .containsExactly(write(OWN, State.HELD, 64, 3, 0), renewal(2, Quorum.ALL), renewal(3, Quorum.HALF));
        assertThat(confirm(2_001, 3)).containsExactly(new Renewed(1, at(2_000)));
        observe(4_000);
        assertThat(step(4_001, core::leave)).containsExactly(new Renewed(1, at(0)));
        assertThat(confirm(4_002, 5)).isEmpty();
        assertThat(observe(6_000)).containsExactly(write(OWN, State.HELD, 64, 5, 0), renewal(6, Quorum.ALL));
    }

    @Test
    void thousandsOfLocksAreClaimedInBatchesAndRenewedWithABoundedNumberOfWrites() {
        int locks = 2_048;
        assertThat(step(0, () -> IntStream.range(0, locks)
                        .forEach(id -> core.acquire(new Request(id, id + "/", MAJORITY, 0)))))
                .filteredOn(Confirm.class::isInstance)
                .containsExactly(call(1, true));
        for (int batch = 1; batch <= 4; batch++) {
            assertThat(confirm(1, batch)).filteredOn(Granted.class::isInstance).hasSize(512);
        }
        observe(11);

        for (long round = 1; round < 20; round++) {
            assertThat(observe(2_000 * round))
                    .hasSizeLessThan(300)
                    .filteredOn(Confirm.class::isInstance)
                    .containsExactly(renewal(round + 4, Quorum.MAJORITY));
            assertThat(confirm(2_000 * round, round + 4)).hasSize(locks).allMatch(Renewed.class::isInstance);
        }
    }

    @Test
    void heartbeatsKeepAClaimAliveUntilItsOwnExpiry() {
        Claim claim = new Claim(State.HELD, 64, 1, 0, SECONDS.toNanos(20), EXPIRY);
        Predicate<Long> isHeld =
                millis -> core.holder(Map.of(RIVAL, claim), at(millis).nanos()) != null;
        ClaimKey heartbeat = new ClaimKey("heartbeat:9500000000/", "rival");

        observe(0, new Write(RIVAL, claim));
        assertThat(isHeld).accepts(9_499L).rejects(9_500L);
        observe(8_000, write(heartbeat, State.HELD, 0, 2, 0));
        assertThat(isHeld).accepts(17_499L).rejects(17_500L);
        observe(16_000, write(heartbeat, State.HELD, 0, 3, 0));
        assertThat(isHeld).accepts(19_999L).rejects(20_000L);
    }

    @Test
    void anUnusedEntryIsRemovedAfterItsTokenIsConfirmedAsTheFloor() {
        ClaimKey reused = new ClaimKey("b/", "rival");
        observe(0, write(RIVAL, State.HELD, 7, 1, 0), write(reused, State.RELEASED, 5, 2, 0));

        assertThat(observe(40_000))
                .containsExactly(
                        new Write(new ClaimKey("floor/", "7"), new Claim(State.RELEASED, 7, 0, 0, 0, 0)),
                        call(1, false));
        observe(40_001, write(reused, State.CLAIMED, 71, 3, 0));
        assertThat(confirm(40_002, 1)).containsExactly(new Write(RIVAL, null));
    }
}
