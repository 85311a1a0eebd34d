package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.ProtocolVersion;
import dev.grapevine.protocol.frame.Relayed;
import dev.grapevine.protocol.peer.FakeCluster;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.topics.DisseminationCore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RelayRouterTest {

    private static final Member SELF = member(1);
    private static final Member ANN = member(2);
    private static final Member BEN = member(3);
    private static final Member CLE = member(4);
    private static final StreamDigest HERE = new StreamDigest(List.of());
    private static final Pull PULL = new Pull(ANN.origin(), "news", 1, 2);

    private final FakeCluster cluster = new FakeCluster();
    private final DisseminationCore topics =
            new DisseminationCore(SELF.origin(), cluster, DisseminationSettings.defaults(), new Random(1), () -> 0);
    private final RelayRouter detours = new RelayRouter(SELF, cluster, topics, new RouteRecorder());
    private final List<Effect> effects = new ArrayList<>();
    private final List<Origin> opened = new ArrayList<>();

    RelayRouterTest() {
        List.of(SELF, ANN, BEN, CLE).forEach(member -> cluster.present.put(member.origin(), member));
        cluster.link(ANN);
        cluster.link(BEN);
    }

    private final class RouteRecorder implements RelayRouter.Listener {
        @Override
        public void routeSought(Member member) {}

        @Override
        public void routeOpened(Member member, Time now) {
            cluster.table.openRoute(member);
            opened.add(member.origin());
        }

        @Override
        public void routeClosed(Member member, Time now) {
            cluster.table.closeRoute(member.origin());
            opened.remove(member.origin());
        }

        @Override
        public void stallReported(Origin peer) {}
    }

    private static Member member(int number) {
        Origin origin = new Origin(new MemberId(number, number), 1);
        return new Member(origin, "m" + number, new Address("10.0.0." + number, 1), "", Map.of());
    }

    private List<Effect> tick(double seconds) {
        effects.clear();
        detours.tick(at(seconds), effects::add);
        return List.copyOf(effects);
    }

    private List<Effect> receive(Member from, Relayed relayed) {
        effects.clear();
        detours.receive(
                from.origin(),
                relayed,
                (sender, frame) -> {
                    throw new AssertionError(frame);
                },
                at(3),
                effects::add);
        return List.copyOf(effects);
    }

    private static Time at(double seconds) {
        return new Time((long) (seconds * 1e9), 0);
    }

    private static Effect toCleBy(Member relay) {
        Relayed call = new Relayed(SELF.origin(), List.of(CLE.origin()), Lane.CONTROL, HERE, ProtocolVersion.CURRENT);
        return new Effect.Send(relay.origin(), Lane.CONTROL, call);
    }

    @Test
    void whoHasNoLinkForThreeSecondsIsCalledByWayOfOnePeerAfterTheOther() {
        cluster.table.unlink(BEN.origin());
        cluster.present.remove(BEN.origin());
        assertThat(tick(0)).isEmpty();
        assertThat(tick(2.9)).isEmpty();
        assertThat(tick(3)).containsExactly(toCleBy(ANN));
        assertThat(tick(3.2)).isEmpty();
        assertThat(tick(4)).containsExactly(toCleBy(ANN));
        cluster.link(BEN);
        List<Effect> calls = new ArrayList<>(tick(5));
        calls.addAll(tick(6));
        assertThat(calls).containsExactlyInAnyOrder(toCleBy(ANN), toCleBy(BEN));
    }

    @Test
    void whoAnswersIsSpokenToByTheWayOfTheAnswerUntilItIsSilent() {
        Effect.Send said = new Effect.Send(CLE.origin(), Lane.BULK, PULL);
        assertThat(detours.route(said)).isEqualTo(said);

        assertThat(receive(BEN, new Relayed(CLE.origin(), List.of(), Lane.CONTROL, HERE, ProtocolVersion.CURRENT)))
                .contains(toCleBy(BEN));
        assertThat(detours.route(said))
                .isEqualTo(new Effect.Send(
                        BEN.origin(),
                        Lane.BULK,
                        new Relayed(SELF.origin(), List.of(CLE.origin()), Lane.BULK, PULL, ProtocolVersion.CURRENT)));
        assertThat(detours.tick(at(7.9), effects::add)).containsExactly(CLE);
        assertThat(detours.tick(at(8), effects::add)).isEmpty();
        assertThat(detours.route(said)).isEqualTo(said);
    }

    @Test
    void aRelayPassesOnToThoseToWhomItHasALinkAndOnlyWhatTheSenderItselfGivesIt() {
        List<Origin> all = List.of(ANN.origin(), BEN.origin(), CLE.origin());
        assertThat(receive(ANN, new Relayed(ANN.origin(), all, Lane.DATA, PULL)))
                .containsExactly(new Effect.Send(
                        BEN.origin(), Lane.DATA, new Relayed(ANN.origin(), List.of(), Lane.DATA, PULL)));

        Member stranger = member(9);
        for (Member lied : List.of(BEN, stranger)) {
            assertThat(receive(ANN, new Relayed(lied.origin(), all, Lane.DATA, PULL)))
                    .singleElement()
                    .isInstanceOfSatisfying(Effect.Rejected.class, rejected -> assertThat(rejected.reason())
                            .isEqualTo(RejectReason.FORGED_ORIGIN));
        }
    }

    @Test
    void aRelayedPeerIsReachableUntilItsRouteCloses() {
        assertThat(receive(ANN, new Relayed(CLE.origin(), List.of(), Lane.CONTROL, HERE, ProtocolVersion.OLDEST)))
                .containsExactly(toCleBy(ANN));
        assertThat(opened).containsExactly(CLE.origin());
        assertThat(cluster.table.reachable()).contains(CLE.origin());

        detours.linkDown(ANN.origin(), at(4));

        assertThat(opened).isEmpty();
        assertThat(cluster.table.reachable()).doesNotContain(CLE.origin());
    }

    @Test
    void aPeerThatIsTooOldForALinkGetsNoRoute() {
        assertThat(receive(ANN, new Relayed(CLE.origin(), List.of(), Lane.CONTROL, HERE, ProtocolVersion.OLDEST - 1)))
                .isEmpty();
        assertThat(opened).isEmpty();
    }

    @ParameterizedTest(name = "{0} unlinked members, overload {1}")
    @CsvSource({"100, 0, 705", "250, 0, 705", "250, 4, 45"})
    void attemptsShareOneBudget(int unlinked, int overload, int inTenSeconds) {
        cluster.overload = overload;
        for (int i = 0; i < unlinked; i++) {
            cluster.present.put(member(5 + i).origin(), member(5 + i));
        }
        tick(0);
        int attempts = 0;
        for (int step = 0; step <= 200; step++) {
            attempts += tick(3 * (overload + 1) + step / 20.0).size();
        }

        assertThat(attempts).isBetween(inTenSeconds * 9 / 10, inTenSeconds);
    }

    @Test
    void anOverloadedMemberWaitsLongerAndOpensFewRoutes() {
        cluster.overload = 8;
        cluster.present.put(member(5).origin(), member(5));
        tick(0);
        assertThat(tick(26)).isEmpty();
        assertThat(tick(27)).hasSize(1);

        cluster.table.openRoute(CLE);
        detours.receive(
                BEN.origin(),
                new Relayed(CLE.origin(), List.of(), Lane.CONTROL, HERE, ProtocolVersion.CURRENT),
                (sender, frame) -> {},
                at(40),
                effect -> {});
        assertThat(tick(40)).singleElement().isIn(toCleBy(ANN), toCleBy(BEN));
    }
}
