package dev.grapevine.runtime.node;

import static dev.grapevine.runtime.node.NodeFixture.SELF;
import static dev.grapevine.runtime.node.NodeFixture.member;
import static dev.grapevine.runtime.node.NodeFixture.step;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.JoinState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

@NullMarked
class MembershipPipelineTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Member PEER = member(2);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final NodeFixture fixture = new NodeFixture(time);
    private final NodeViews views = fixture.node.views();
    private final MembershipPipeline pipeline =
            new MembershipPipeline(SELF.origin(), views, fixture.node.log(), fixture.node.observer());

    @Test
    void theViewAndTheQuorumFollowAMemberFromJoinToDeath() {
        List<MembershipEvent.Type> events = new ArrayList<>();
        views.members()
                .events(Schedulers.immediate())
                .filter(event -> event.member().equals(PEER))
                .subscribe(event -> events.add(event.type()));

        everySecond(
                        step(changed(SELF, MemberStatus.ALIVE), changed(PEER, MemberStatus.ALIVE)),
                        step(new Effect.Close(PEER.origin())),
                        step(changed(PEER, MemberStatus.SUSPECT)),
                        step(changed(PEER, MemberStatus.DEAD), new Effect.JoinChanged(JoinState.ISOLATED)))
                .expectNoEvent(SECOND)
                .assertNext(changes -> assertState(true, SELF, PEER))
                .expectNoEvent(SECOND.multipliedBy(2))
                .assertNext(changes -> assertState(false, SELF, PEER))
                .expectNoEvent(SECOND)
                .assertNext(changes -> assertState(false, SELF))
                .expectComplete()
                .verify(Duration.ofSeconds(10));

        assertThat(events)
                .containsExactly(
                        MembershipEvent.Type.JOINED, MembershipEvent.Type.SUSPECTED, MembershipEvent.Type.DIED);
        assertThat(views.joinState().find()).contains(JoinState.ISOLATED);
        assertThat(fixture.observed)
                .containsExactly("memberChanged", "memberChanged", "memberChanged", "memberChanged", "joinChanged");
    }

    @Test
    void theChangesOfOneStepBecomeVisibleTogether() {
        List<Integer> sizes = new ArrayList<>();
        views.members().views(Schedulers.immediate()).subscribe(view -> sizes.add(view.size()));

        everySecond(step(
                        changed(SELF, MemberStatus.ALIVE),
                        changed(PEER, MemberStatus.ALIVE),
                        changed(member(3), MemberStatus.ALIVE)))
                .thenAwait(SECOND)
                .assertNext(changes -> assertThat(changes).hasSize(3))
                .expectComplete()
                .verify(Duration.ofSeconds(10));

        assertThat(sizes).containsExactly(0, 3);
    }

    private StepVerifier.Step<List<Effect.OfMembership>> everySecond(Step... steps) {
        return StepVerifier.withVirtualTime(
                        () -> pipeline.membershipChanges(Flux.just(steps).delayElements(SECOND, time)),
                        () -> time,
                        Long.MAX_VALUE)
                .expectSubscription();
    }

    private void assertState(boolean isMajority, Member... members) {
        assertThat(views.members().members()).containsExactly(members);
        assertThat(views.quorum().current().isMajority()).isEqualTo(isMajority);
    }

    private static Effect changed(Member member, MemberStatus status) {
        return new Effect.MemberChanged(member, status);
    }
}
