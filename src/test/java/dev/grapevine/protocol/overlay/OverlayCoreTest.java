package dev.grapevine.protocol.overlay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.FakeCluster;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.Phase;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who is dialled in a full mesh, and what is told of it. */
class OverlayCoreTest extends OverlayScript {

    @Test
    void nobodyIsDialledBeforeJoining() {
        assertThat(changed(smaller, MemberStatus.ALIVE)).isEmpty();
        core.seeds(new Input.Seeds(List.of(SEED)), now(), effects::add);
        assertThat(run(1_000)).isEmpty();
        assertThat(join()).contains(dial(smaller.address()), state(JoinState.JOINED));
    }

    @Test
    void dialsUnderWayAreBounded() {
        List<Address> many = new ArrayList<>();
        for (int i = 1; i <= 100; i++) {
            many.add(new Address("many", i));
        }
        core.join(many, false, now(), effects::add);
        assertThat(taken()).filteredOn(effect -> effect instanceof Effect.Dial).hasSize(32);
        assertThat(failed(new Address("many", 1), DialFailure.TIMEOUT))
                .as("one ends, the next begins")
                .containsExactly(dial(new Address("many", 33)), state(JoinState.SEEKING));
    }

    @Test
    void theYoungerOfTwoMembersDialsFirstWhateverTheirIds() {
        Member joiner = new Member(new Origin(self.id(), 2), "joiner", self.address(), "", Map.of());
        Member younger = new Member(new Origin(larger.id(), 3), "younger", larger.address(), "", Map.of());
        OverlayCore overlay =
                new OverlayCore(joiner, new FakeCluster(), OverlaySettings.defaults(), new SplittableRandom(3));
        overlay.join(List.of(), false, now(), effect -> {});
        overlay.memberChanged(smaller, MemberStatus.ALIVE, now());
        overlay.memberChanged(younger, MemberStatus.ALIVE, now());
        overlay.settle(now(), effects::add);
        assertThat(taken()).containsExactly(dial(smaller.address()), state(JoinState.JOINED));
    }

    @Test
    void ofTwoThatHearOfEachOtherTheSmallerIdDialsFirst() {
        join();
        assertThat(changed(larger, MemberStatus.ALIVE))
                .containsExactly(dial(larger.address()), state(JoinState.JOINED));
        assertThat(changed(smaller, MemberStatus.ALIVE)).isEmpty();
        assertThat(run(150)).isEmpty();
        assertThat(run(200)).as("but it is not left to the other for ever").containsExactly(dial(smaller.address()));
    }

    @Test
    void aMemberWithALinkIsNotDialledAndASeedAtItsAddressCountsAsReached() {
        join(smaller.address());
        assertThat(meet(smaller)).containsExactly(state(JoinState.JOINED));
        assertThat(changed(smaller, MemberStatus.SUSPECT)).isEmpty();
        assertThat(run(600_000)).isEmpty();
    }

    @Test
    void theJoinStateIsToldWhenItChangesOnly() {
        assertThat(join(SEED)).contains(state(JoinState.JOINING));
        assertThat(failed(SEED, DialFailure.TIMEOUT)).contains(state(JoinState.SEEKING));
        assertThat(failed(SEED, DialFailure.TIMEOUT)).doesNotContain(state(JoinState.SEEKING));
        assertThat(meet(smaller)).containsExactly(state(JoinState.JOINED));
        assertThat(meet(larger)).isEmpty();
        changed(larger, MemberStatus.LEFT);
        assertThat(changed(smaller, MemberStatus.DEAD)).contains(state(JoinState.ISOLATED));
        assertThat(changed(smaller, MemberStatus.ALIVE)).contains(state(JoinState.JOINED));
        clusterView.lifecycle.enter(Phase.LEFT);
        core.leave(effects::add);
        assertThat(taken()).containsExactly(state(JoinState.LEFT));
    }

    @Test
    void whoIsLastBecauseAllOthersLeftIsToldSoUnlessOneOfThemWasLost() {
        join();
        meet(smaller);
        meet(larger);
        changed(larger, MemberStatus.LEFT);
        assertThat(changed(smaller, MemberStatus.LEFT)).contains(new Effect.JoinChanged(JoinState.ISOLATED, true));
        meet(smaller);
        meet(larger);
        changed(larger, MemberStatus.DEAD);
        assertThat(changed(smaller, MemberStatus.LEFT)).contains(new Effect.JoinChanged(JoinState.ISOLATED, false));
    }

    @Test
    void aMemberThatHasLeftDialsMembersImmediatelyButNoSeeds() {
        join(SEED);
        meet(smaller);
        clusterView.lifecycle.enter(Phase.LEFT);
        core.leave(effects::add);
        taken();
        assertThat(linkDown(smaller, LinkLoss.LOST)).containsExactly(new Effect.Dial(smaller.address()));
        assertThat(failed(SEED, DialFailure.TIMEOUT)).isEmpty();
        assertThat(changed(larger, MemberStatus.ALIVE)).containsExactly(new Effect.Dial(larger.address()));
        assertThat(run(60_000)).isEmpty();
    }

    @Test
    void itsOwnChangesConcernNobody() {
        join();
        assertThat(changed(self, MemberStatus.ALIVE)).isEmpty();
        assertThat(run(10_000)).isEmpty();
    }

    @ParameterizedTest(name = "overload {0}")
    @CsvSource({"0, 353", "4, 23", "8, 2"})
    void replacementsOfStalledLinksShareOneBudget(int overload, int inTenSeconds) {
        join();
        clusterView.overload = overload;
        List<Member> peers =
                IntStream.range(10, 210).mapToObj(OverlayScript::member).toList();
        peers.forEach(this::linkUp);
        peers.forEach(peer -> core.setStalled(peer.origin(), true, now(), effects::add));

        int dials = 0;
        for (; millis <= 10_000; millis += 50) {
            core.tick(now(), effects::add);
            for (Effect effect : taken()) {
                if (effect instanceof Effect.Dial dial) {
                    dials++;
                    core.dialFailed(new Input.DialFailed(dial.address(), DialFailure.DUPLICATE), now(), effects::add);
                }
            }
        }

        assertThat(dials).isBetween(inTenSeconds * 4 / 5, inTenSeconds);
    }
}
