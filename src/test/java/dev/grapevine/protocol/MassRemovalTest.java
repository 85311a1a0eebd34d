package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** What a member remembers of removed ones grows with the size of its cluster. */
@NullMarked
class MassRemovalTest {

    private static final Member SELF = member(1);
    private static final Member WITNESS = member(2);
    private static final Member FIRST_REMOVED = member(3);

    private final NodeCore core = new NodeCore(SELF, NodeSettings.defaults(), new SplittableRandom(1), new Time(0, 0));

    @Test
    void theFirstOfTwoHundredRemovedMembersIsOwedWhatWasPublishedMeanwhile() {
        step(new Input.Join(List.of(), true));
        step(new Input.LinkUp(WITNESS, null));
        for (int number = 3; number < 203; number++) {
            gossip(new MemberRumor.Alive(member(number), 0));
        }
        for (int number = 3; number < 203; number++) {
            gossip(new MemberRumor.Dead(member(number).origin(), 0, WITNESS.origin()));
        }
        assertThat(core.peers().present()).hasSize(2);
        step(new Input.Publish("news", List.of(Bytes.utf8("missed"))));

        gossip(new MemberRumor.Alive(FIRST_REMOVED, 1));

        assertThat(step(new Input.LinkUp(FIRST_REMOVED, null)))
                .flatMap(effect -> effect instanceof Effect.Send send && send.frame() instanceof StreamDigest digest
                        ? digest.streams()
                        : List.<StreamState>of())
                .extracting(StreamState::start)
                .containsExactly(1L);
    }

    private void gossip(MemberRumor rumor) {
        step(new Input.Received(WITNESS.origin(), List.of(new MembershipFrame.Gossip(List.of(rumor)))));
    }

    private List<Effect> step(Input input) {
        return core.step(input, new Time(1_000_000, 1));
    }

    private static Member member(int number) {
        Origin origin = new Origin(new MemberId(0, number), 1);
        return new Member(origin, "n" + number, new Address("host", number), "", Map.of());
    }
}
