package dev.grapevine.spring.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.request.CallOutcome;
import dev.grapevine.spring.console.IncidentRecorder.Incident;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

@NullMarked
class IncidentRecorderTest {

    private static final Member PEER =
            new Member(new Origin(new MemberId(1, 2), 3), "b", new Address("b", 7946), "", Map.of());

    private Instant now = Instant.EPOCH;
    private final IncidentRecorder recorder = new IncidentRecorder(() -> now);

    @Test
    void incidentsAddUpUntilTenQuietMinutesHavePassed() {
        recorder.lost("prices", 2);
        now = now.plusSeconds(599);
        recorder.lost("prices", 3);
        assertThat(recorder.incidents()).containsExactly(new Incident("lost", "prices", 5, now));

        now = now.plusSeconds(600);
        assertThat(recorder.incidents()).isEmpty();
        recorder.lost("prices", 1);
        assertThat(recorder.incidents()).extracting(Incident::count).containsExactly(1L);
    }

    @Test
    void anUncleanShutdownAndExpiredDeadLettersAreListedForTenMinutes() {
        recorder.uncleanShutdownDetected(PEER.origin());
        recorder.deadLetterExpired("mails");
        assertThat(recorder.uncleanShutdown())
                .isEqualTo(new IncidentRecorder.UncleanShutdown(ActionArbiter.originOf(PEER), now));
        assertThat(recorder.incidents()).containsExactly(new Incident("expired", "mails", 1, now));

        now = now.plusSeconds(600);
        assertThat(recorder.uncleanShutdown()).isNull();
    }

    @Test
    void routineEventsAreNoIncidents() {
        recorder.rejected(RejectReason.DUPLICATE_LINK, "");
        recorder.requestEnded("prices", CallOutcome.SUCCESS, 1);
        recorder.requestEnded("grapevine.streams", CallOutcome.NO_RESPONDER, 1);
        recorder.memberChanged(PEER, MemberStatus.SUSPECT);
        recorder.memberChanged(PEER, MemberStatus.LEFT);

        assertThat(recorder.incidents()).isEmpty();
        assertThat(recorder.failures()).isEmpty();
    }

    @Test
    void onlyTheLatestIncidentsAreKept() {
        for (int user = 0; user < 100_000; user++) {
            recorder.subscriberMissed("user-" + user, 1);
        }

        assertThat(recorder.incidents())
                .hasSize(16)
                .last()
                .extracting(Incident::subject)
                .isEqualTo("user-99999");
    }

    @Test
    void anAgreementLastsFromTheFirstEqualComparisonAfterADifference() {
        compare(1, null);
        assertThat(compare(2, null)).isEqualTo(1);
        assertThat(compare(4, Instant.ofEpochSecond(3))).isEqualTo(3);
        compare(5, null);
        assertThat(compare(6, null)).isEqualTo(5);
    }

    private long compare(long second, @Nullable Instant differsSince) {
        Comparison found = new Comparison(
                "carts",
                PEER.origin(),
                Instant.ofEpochSecond(second),
                differsSince == null ? 0 : 1,
                0,
                differsSince,
                null);
        recorder.compared(found);
        return recorder.since(found).getEpochSecond();
    }
}
