package dev.grapevine.lease;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Member;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/** Member 2 uses no leases. */
@NullMarked
@Tag("ci")
class HeldLeasesTest {

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).expectedMembers(3).seed(5).start();

    private Leases leases(int member) {
        return cluster.node(member).leases(Replicas.majority());
    }

    private Disposable lead(int member, String name) {
        Disposable term = leases(member).lead(name, lease -> Mono.never()).subscribe();
        cluster.advance(ofSeconds(10));
        return term;
    }

    private List<String> held(int member) {
        return cluster.node(member).heldLeases().stream()
                .map(lease ->
                        lease.name() + " by " + lease.holder().map(Member::name).orElse("nobody"))
                .toList();
    }

    private String name(int member) {
        return cluster.node(member).self().name();
    }

    @Test
    void everyMemberListsTheHoldersOldestFirst() {
        lead(0, "z:1/a");
        lead(1, "z:1/a");
        lead(1, "billing");
        leases(0)
                .schedule("task", Schedule.fixedDelay(ofMinutes(1)), (lease, time) -> Mono.never())
                .subscribe();
        cluster.advance(ofMinutes(5));

        for (int member = 0; member < 3; member++) {
            assertThat(held(member)).containsExactly("z:1/a by " + name(0), "billing by " + name(1));
        }
        List<HeldLease> held = cluster.node(2).heldLeases();
        assertThat(Duration.between(held.get(0).since(), held.get(1).since())).isBetween(ofSeconds(15), ofSeconds(21));
    }

    @Test
    void aReleasedLeaseIsNotListed() {
        lead(0, "billing").dispose();
        cluster.advance(ofSeconds(10));

        assertThat(held(2)).isEmpty();
    }

    @Test
    void theLeaseOfACrashedMemberIsListedUntilItsSuccessorHasIt() {
        leases(0)
                .withLeaseTime(ofMinutes(2))
                .lead("billing", lease -> Mono.never())
                .subscribe();
        cluster.advance(ofSeconds(10));
        lead(1, "billing");

        cluster.crash(0);
        cluster.advance(ofSeconds(40));
        assertThat(held(1)).containsExactly("billing by nobody");

        cluster.advance(ofMinutes(3));
        assertThat(held(1)).containsExactly("billing by " + name(1));
        assertThat(held(2)).isEqualTo(held(1));
    }
}
