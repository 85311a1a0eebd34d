package dev.grapevine.protocol.membership;

import static dev.grapevine.protocol.membership.SwimScript.alive;
import static dev.grapevine.protocol.membership.SwimScript.dead;
import static dev.grapevine.protocol.membership.SwimScript.left;
import static dev.grapevine.protocol.membership.SwimScript.linkedTo;
import static dev.grapevine.protocol.membership.SwimScript.member;
import static dev.grapevine.protocol.membership.SwimScript.send;
import static dev.grapevine.protocol.membership.SwimScript.suspect;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.MemberRumor.Evidence;
import dev.grapevine.protocol.frame.MembershipFrame.Sync;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.LinkLoss;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Members that start and end without ever being in another member's view. */
@NullMarked
class MissedMemberTest {

    private final Member witness = member(2);
    private final Member absent = member(3);
    private final Member older = member(4, 5);
    private final Member younger = member(5, 20);
    private final Effect notice = send(absent, new Sync(List.of(left(younger, 0))));
    private final SwimScript script = linkedTo(witness, absent);

    @Test
    void onlyAMemberThatStartedLaterIsReportedAndOnlyOnce() {
        assertThat(script.gossip(witness, left(older, 0), left(younger, 0), left(younger, 0)))
                .containsExactly(new Effect.MemberMissed(younger.origin()));
    }

    @Test
    void aMissedEpochIsReportedOnceAlthoughItsSuccessorIsPresent() {
        script.linkUp(member(5, 30));

        assertThat(script.gossip(witness, left(younger, 0), left(younger, 0)))
                .containsExactly(new Effect.MemberMissed(younger.origin()));
    }

    @Test
    void anEpochWhoseSuccessorWasLinkedInTheInitialSyncIsNotReported() {
        script.linkUp(member(5, 30));
        script.core.initialSync(false);

        assertThat(script.gossip(witness, left(younger, 0))).isEmpty();
    }

    @Test
    void aPeerThatRefutesReceivesTheTombstonesOfYoungerMembersOnce() {
        endMembersDuringASuspicion();

        assertThat(script.gossip(absent, alive(absent, 1))).contains(notice);
        assertThat(script.gossip(absent, alive(absent, 2))).doesNotContain(notice);
    }

    @Test
    void aPeerThatRefutesWithoutALinkReceivesThemWhenItLinks() {
        script.linkDown(absent, LinkLoss.LOCAL);
        endMembersDuringASuspicion();

        assertThat(script.gossip(witness, alive(absent, 1))).doesNotContain(notice);
        assertThat(script.linkUp(absent)).contains(notice);
    }

    @Test
    void aPeerWithASlowClockReceivesNoTombstoneFromBeforeItsStart() {
        endMembersDuringASuspicion();
        script.core.recordStart(absent.origin(), script.now().nanos() + 1);

        assertThat(script.gossip(absent, alive(absent, 1)))
                .noneMatch(effect -> effect instanceof Effect.Send send && send.frame() instanceof Sync);
    }

    @Test
    void aDelayedHandshakeDoesNotHideTombstonesFromAfterTheStart() {
        script.core.recordStart(absent.origin(), script.now().nanos());
        endMembersDuringASuspicion();
        script.core.recordStart(absent.origin(), script.now().nanos() + 1);

        assertThat(script.gossip(absent, alive(absent, 1)))
                .contains(send(absent, new Sync(List.of(left(younger, 0), left(older, 0)))));
    }

    @Test
    void aMemberThatWasDeclaredDeadReportsAMissedMemberWhateverItsEpoch() {
        script.gossip(witness, dead(script.self, 0, witness));

        assertThat(script.gossip(witness, left(older, 0), left(older, 0)))
                .containsExactly(new Effect.MemberMissed(older.origin()));
    }

    @Test
    void aLeaveBeyondAPartitionIsReportedAlthoughItsRumorPrecededTheFirstMeeting() {
        assertThat(script.gossip(witness, left(older, 0))).isEmpty();
        script.core.metLate(absent.origin(), script.now().nanos(), script.now(), effect -> {});

        assertThat(script.gossip(absent, left(older, 0), left(older, 0)))
                .containsExactly(new Effect.MemberMissed(older.origin()));
    }

    private void endMembersDuringASuspicion() {
        script.gossip(witness, suspect(absent, 0, witness, Evidence.SILENCE));
        script.gossip(witness, alive(older, 0), alive(younger, 0));
        script.gossip(witness, left(older, 0), left(younger, 0));
    }
}
