package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.frame.StoreList;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.Time;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@NullMarked
class PeerCoordinatorTest {

    private static final Time NOW = new Time(0, 0);
    private static final Member ANN = member(2);

    private final Cores cores = new Cores(member(1), NodeSettings.defaults(), new SplittableRandom(1), NOW);
    private final PeerCoordinator coordinator = cores.peerCoordinator;

    private static Member member(int number) {
        return new Member(
                new Origin(new MemberId(0, number), 1), "m" + number, new Address("127.0.0.1", number), "", Map.of());
    }

    @BeforeEach
    void link() {
        cores.swim.join(NOW, cores.fromSwim);
        coordinator.linkUp(new Input.LinkUp(ANN, ANN.address()), NOW);
    }

    @Test
    void membershipFramesPrecedeTheStoresOnANewLink() {
        List<Frame> frames = cores.step.effects().stream()
                .filter(Effect.Send.class::isInstance)
                .map(effect -> ((Effect.Send) effect).frame())
                .toList();

        assertThat(frames).first().isInstanceOf(MembershipFrame.class);
        assertThat(frames.stream().dropWhile(MembershipFrame.class::isInstance))
                .hasAtLeastOneElementOfType(StoreList.class)
                .doesNotHaveAnyElementsOfTypes(MembershipFrame.class);
        assertThat(cores.peers.health(ANN.origin())).isEqualTo(LinkState.HEALTHY);
    }

    @Test
    void aReleasedLinkTakesNoMoreCalls() {
        coordinator.linkReleased(ANN.origin());

        assertThat(cores.peers.isLinked(ANN.origin())).isTrue();
        assertThat(cores.peers.isUsable(ANN.origin())).isFalse();
    }

    @Test
    void aRouteKeepsTakingCallsAfterTheLinkThatItBypassesIsReleased() {
        coordinator.routeOpened(ANN, NOW);
        coordinator.linkReleased(ANN.origin());
        coordinator.linkDown(new Input.LinkDown(ANN.origin(), LinkLoss.LOCAL), NOW);

        assertThat(cores.peers.health(ANN.origin())).isEqualTo(LinkState.RELAYED);
        assertThat(cores.peers.isUsable(ANN.origin())).isTrue();
    }
}
