package dev.grapevine.protocol.peer;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.ReadLease.Outcome;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ReadLeaseTest {

    private static final long MS = 1_000_000;
    private static final Origin SELF = new Origin(new MemberId(0, 1), 1);
    private static final Origin A = new Origin(new MemberId(0, 2), 1);
    private static final Origin B = new Origin(new MemberId(0, 3), 1);
    private static final Set<Origin> PEERS = Set.of(A, B);

    private final ReadLease lease = new ReadLease(ReadLease.LENGTH, ofSeconds(3));

    private boolean grantToA(String scope, long millis) {
        return lease.grant(scope, A, ReadLease.view(A, List.of(B, SELF)), SELF, PEERS, millis * MS);
    }

    /** Returns when a write completes that only some of the healthy peers confirm. */
    private long completion(String scope, long start, Origin... confirming) {
        ReadLease.Write write = lease.write(scope, peer -> false, start * MS);
        long millis = start;
        while (!write.isComplete(PEERS, List.of(confirming)::contains, peer -> true, peer -> {}, millis * MS)) {
            millis++;
        }
        return millis;
    }

    @Test
    void aLatePeerIsSkippedUntilItRenewsAndOnlyInThatScope() {
        assertThat(completion("m", 0, B)).isEqualTo(250);
        assertThat(completion("m", 300, B)).isEqualTo(300);

        assertThat(grantToA("m", 400)).isTrue();

        assertThat(completion("other", 500, B)).isEqualTo(500);
        assertThat(completion("m", 500, B)).isEqualTo(650);
    }

    @Test
    void aPeerThatKeepsMissingWritesGetsNoLeaseUntilItConfirms() {
        completion("m", 0, B);
        grantToA("m", 300);
        completion("m", 300, B);

        assertThat(grantToA("m", 600)).isFalse();
        assertThat(completion("m", 600, B)).isEqualTo(600);
        lease.confirmed(A);
        assertThat(grantToA("m", 700)).isTrue();
    }

    @Test
    void aReaderThatOmitsAMemberGetsNoLease() {
        assertThat(lease.grant("m", A, ReadLease.view(A, List.of(SELF)), SELF, PEERS, 0))
                .isFalse();
    }

    @Test
    void aWriterThatHasJustJoinedWaitsForEveryone() {
        completion("m", 0, B);
        lease.joined(300 * MS);

        assertThat(completion("m", 400, B)).isEqualTo(550);
    }

    @Test
    void aWriteWaitsForAQuorumOnlyIfItsScopeHasReaders() {
        grantToA("m", 0);
        completion("m", 0);

        assertThat(completion("other", 1_000)).isEqualTo(1_000);
        assertThat(completion("m", 1_000)).isEqualTo(1_250);
    }

    @Test
    void aWritersOwnPauseDoesNotCountAsWaiting() {
        ReadLease.Write write = lease.write("m", peer -> false, 0);

        assertThat(write.isComplete(PEERS, peer -> false, peer -> true, peer -> {}, 600 * MS))
                .isFalse();
        assertThat(write.isComplete(PEERS, peer -> false, peer -> true, peer -> {}, 850 * MS))
                .isTrue();
    }

    @Test
    void aReaderThatHasLeftIsNotAwaited() {
        grantToA("m", 0);

        assertThat(lease.write("m", peer -> false, MS).untilSafe(peer -> false, MS))
                .isEqualTo(249 * MS);
        assertThat(lease.write("m", A::equals, MS).untilSafe(peer -> false, MS)).isZero();
    }

    @Test
    void onlyTheGrantsOfAllPeersMakeALease() {
        ReadLease.Renewal renewal = lease.renew("m", PEERS, 0);

        assertThat(renewal.check(PEERS, PEERS, PEERS, peer -> true, 0)).isEqualTo(Outcome.LEASED);
        assertThat(renewal.check(PEERS, PEERS, Set.of(A), peer -> true, 0)).isEqualTo(Outcome.CAUGHT_UP);
        assertThat(renewal.check(Set.of(A), Set.of(A), Set.of(A), peer -> true, 0))
                .isEqualTo(Outcome.CAUGHT_UP);
        assertThat(renewal.check(PEERS, Set.of(), Set.of(), peer -> true, 1_000 * MS))
                .isEqualTo(Outcome.PENDING);
    }

    /** Returns when a renewal ends that only A answers. */
    private long renewalWithoutB(String scope, boolean isHealthy) {
        ReadLease.Renewal renewal = lease.renew(scope, PEERS, 0);
        long millis = 0;
        while (renewal.check(PEERS, Set.of(A), Set.of(A), peer -> isHealthy, millis * MS) == Outcome.PENDING) {
            millis++;
        }
        lease.answered(B, 0);
        return millis;
    }

    @Test
    void aRenewalSkipsAnUnhealthyPeerOnceTheScopeHasReaders() {
        grantToA("read by a peer", 0);

        assertThat(renewalWithoutB("m", false)).as("the first read").isEqualTo(100);
        assertThat(renewalWithoutB("m", false)).isZero();
        assertThat(renewalWithoutB("read by a peer", false)).isZero();
        assertThat(renewalWithoutB("m", true)).isEqualTo(100);
    }

    @Test
    void aTermEndsWithWhicheverClockReachesItsEndFirst() {
        ReadLease.Term term = new ReadLease.Term(0, 1_000, 250 * MS);

        assertThat(term.isValid(244 * MS, 1_244)).isTrue();
        assertThat(term.isValid(245 * MS, 1_000)).isFalse();
        assertThat(term.isValid(0, 1_245)).isFalse();
        assertThat(term.isValid(0, 999)).as("after the wall clock was set back").isFalse();
    }

    @Test
    void aRunningLeaseIsNotEvictedForAnotherScope() {
        IntStream.range(0, ReadLease.MAX_SCOPES).forEach(scope -> grantToA("m" + scope, 0));

        assertThat(grantToA("more", 249)).isFalse();
        assertThat(grantToA("more", 250)).isTrue();
    }
}
