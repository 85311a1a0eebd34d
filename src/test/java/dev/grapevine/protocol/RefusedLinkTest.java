package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A publisher has started at the address of a predecessor whose link still seems to work, so its links are refused. */
@NullMarked
class RefusedLinkTest {

    private static final String NEWS = "news";
    private static final Member WITNESS = member(2, 1, 2);
    private static final Member PREDECESSOR = member(3, 1, 3);
    private static final Member SUCCESSOR = member(4, 2, 3);
    private static final List<Bytes> MESSAGES = List.of(Bytes.utf8("1"), Bytes.utf8("2"));
    private static final Frame DIGEST = new StreamDigest(List.of(new StreamState(SUCCESSOR.origin(), NEWS, 1, 1, 2)));
    private static final Effect DELIVERY = new Effect.Deliver(NEWS, SUCCESSOR.origin(), 1, MESSAGES);

    private final NodeCore core =
            new NodeCore(member(1, 1, 1), NodeSettings.defaults(), new SplittableRandom(1), new Time(0, 0));
    private final List<Effect> effects = new ArrayList<>();
    private long millis;

    private static Member member(int id, long epoch, int port) {
        return new Member(new Origin(new MemberId(0, id), epoch), "m" + id, new Address("host", port), "", Map.of());
    }

    private static Effect openEndedGap(Member publisher) {
        return new Effect.TailLoss(publisher.origin(), Map.of(), true);
    }

    @BeforeEach
    void link() {
        step(new Input.Join(List.of(), true));
        step(new Input.LinkUp(WITNESS, null));
        step(new Input.LinkUp(PREDECESSOR, null));
    }

    @Test
    void messagesAdvertisedOnARefusedLinkArriveAfterTheAdmission() {
        refuse(SUCCESSOR, DIGEST);
        admitAndRetransmit(0);

        assertThat(takeEffects(SUCCESSOR)).contains(DELIVERY).doesNotHaveAnyElementsOfTypes(Effect.Gap.class);
    }

    @Test
    void messagesAdvertisedOnARefusedLinkArriveEvenIfTheirPublisherWasDeclaredDead() {
        gossip(WITNESS, new MemberRumor.Dead(SUCCESSOR.origin(), 0, WITNESS.origin()));
        assertThat(core.peers().status(SUCCESSOR.origin())).isEqualTo(MemberStatus.DEAD);

        refuse(SUCCESSOR, DIGEST);
        admitAndRetransmit(1);

        assertThat(takeEffects(SUCCESSOR)).contains(DELIVERY).doesNotHaveAnyElementsOfTypes(Effect.Gap.class);
    }

    @Test
    void aPublisherThatIsAdmittedAfterSeveralRefusalsCausesNoGap() {
        for (int i = 0; i < 3; i++) {
            refuse(SUCCESSOR, DIGEST);
            advance(400);
        }
        admitAndRetransmit(0);
        advance(15_000);

        assertThat(takeEffects(SUCCESSOR)).containsExactly(DELIVERY);
    }

    @Test
    void aPublisherThatIsNeverAdmittedCausesOneOpenEndedGapAfterTenSeconds() {
        for (int i = 0; i < 3; i++) {
            refuse(SUCCESSOR, DIGEST);
            advance(400);
        }
        advance(8_700);
        assertThat(takeEffects(SUCCESSOR)).isEmpty();

        advance(1_200);
        assertThat(takeEffects(SUCCESSOR)).containsExactly(openEndedGap(SUCCESSOR));

        advance(30_000);
        assertThat(takeEffects(SUCCESSOR)).isEmpty();
    }

    @Test
    void aRefusedPublisherBeyondTheLimitIsReportedImmediately() {
        IntStream.range(0, 256).forEach(i -> refuse(member(100 + i, 2, 3)));
        assertThat(effects).doesNotHaveAnyElementsOfTypes(Effect.TailLoss.class);

        refuse(SUCCESSOR);

        assertThat(takeEffects(SUCCESSOR)).containsExactly(openEndedGap(SUCCESSOR));
    }

    private void refuse(Member peer, Frame... inFlight) {
        assertThat(step(new Input.LinkUp(peer, null))).contains(new Effect.Close(peer.origin()));
        step(new Input.Received(peer.origin(), List.of(inFlight)));
        step(new Input.LinkDown(peer.origin(), LinkLoss.LOCAL));
    }

    private void admitAndRetransmit(long incarnation) {
        step(new Input.LinkDown(PREDECESSOR.origin(), LinkLoss.SILENT));
        step(new Input.LinkUp(SUCCESSOR, null));
        gossip(SUCCESSOR, new MemberRumor.Alive(SUCCESSOR, incarnation));
        assertThat(core.peers().isPresent(SUCCESSOR.origin())).isTrue();
        step(new Input.Received(
                SUCCESSOR.origin(), List.of(DIGEST, new Publications(SUCCESSOR.origin(), NEWS, 1, MESSAGES))));
    }

    private void gossip(Member from, MemberRumor rumor) {
        step(new Input.Received(from.origin(), List.of(new MembershipFrame.Gossip(List.of(rumor)))));
    }

    /** Lets time pass while all peers but the predecessor answer their probes. */
    private void advance(long duration) {
        for (long end = millis + duration; millis < end; ) {
            millis += 100;
            for (Effect effect : step(new Input.Tick())) {
                if (effect instanceof Effect.Send send
                        && send.frame() instanceof MembershipFrame.Ping ping
                        && !send.to().equals(PREDECESSOR.origin())) {
                    step(new Input.Received(send.to(), List.of(new MembershipFrame.Ack(ping.sequence(), List.of()))));
                }
            }
        }
    }

    private List<Effect> step(Input input) {
        List<Effect> added = core.step(input, new Time(millis * 1_000_000, millis));
        effects.addAll(added);
        return added;
    }

    /** Returns the messages and gaps of a publisher since the last call. */
    private List<Effect> takeEffects(Member publisher) {
        Origin origin = publisher.origin();
        List<Effect> taken = effects.stream()
                .filter(effect -> (effect instanceof Effect.Deliver messages
                                && messages.origin().equals(origin))
                        || (effect instanceof Effect.Gap gap && gap.origin().equals(origin))
                        || (effect instanceof Effect.TailLoss loss
                                && loss.publisher().equals(origin)))
                .toList();
        effects.clear();
        return taken;
    }
}
