package dev.grapevine.protocol.topics.backpressure;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame.Credit;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.protocol.step.RejectReason;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CreditLedgerTest {

    private static final Origin PEER = new Origin(new MemberId(1, 1), 1);
    private static final PublishFlow CALLS = new PublishFlow("t", false, false);
    private static final Effect AVAILABLE = new Effect.CreditAvailable("t");
    private static final Effect PROBE = new Effect.Send(PEER, Lane.CRITICAL, new CreditRequest("t"));

    /** Costs 1,000 bytes. */
    private static final List<Bytes> BATCH = List.of(Bytes.wrap(new byte[744]));

    private final List<Effect> effects = new ArrayList<>();
    private long last;
    private long now;
    private final CreditLedger ledger =
            new CreditLedger(65_536, stream -> stream.equals("t") ? last : 0, (peer, sink) -> true);

    private void grant(long received, long window) {
        ledger.granted(PEER, new Credit("t", received, new Demand(window, 1_000, true)), now, effects::add);
    }

    private void publish() {
        last++;
        ledger.published("t", BATCH, now);
    }

    private void tick() {
        now += CreditLedger.PROBE_NANOS;
        ledger.tick(now, effects::add);
    }

    @Test
    void creditIsTheWindowLessWhatIsInFlightHoweverOftenItIsRepeated() {
        grant(0, 2_000);
        publish();
        publish();
        assertThat(ledger.credit(CALLS)).isZero();

        grant(1, 2_000);
        grant(1, 2_000);
        grant(0, 2_000);

        assertThat(ledger.credit(CALLS)).isEqualTo(1_000);
        assertThat(effects).containsExactly(AVAILABLE);
    }

    @Test
    void aPauseByDefaultSubscribersHoldsOnlyPublishAll() {
        ledger.granted(PEER, new Credit("t", 0, Demand.PAUSE), now, effects::add);

        assertThat(ledger.credit(new PublishFlow("t", true, false))).isZero();
        assertThat(ledger.credit(CALLS)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aPeerThatAnswersButReceivesNothingLosesItsGrant() {
        grant(0, 1_000);
        publish();

        for (int i = 0; i < 4; i++) {
            grant(0, 1_000);
            tick();
        }

        assertThat(effects).containsExactly(PROBE, PROBE, PROBE, AVAILABLE);
        assertThat(ledger.credit(CALLS)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aRenewedPauseOutlastsTheLeaseAndAPauseOfThePublisher() {
        for (int i = 0; i < 10; i++) {
            grant(0, 0);
            tick();
        }
        now += 60_000_000_000L;
        tick();

        assertThat(effects).hasSize(11).containsOnly(PROBE);
    }

    @ParameterizedTest
    @CsvSource({
        "t, 0, -1, 1000",
        "t, 0, 9223372036854775807, 1000",
        "t, -1, 0, 1000",
        "t, 1, 0, 1000",
        "t, 0, 0, -1",
        "t, 0, 0, 9223372036854775807",
        "unknown, 7, 0, 1000",
        "'', 0, 0, 1000"
    })
    void impossibleCreditIsRejectedAndLimitsNothing(String stream, long received, long window, long lease) {
        ledger.granted(PEER, new Credit(stream, received, new Demand(window, lease, true)), now, effects::add);

        assertThat(effects).extracting("reason").containsExactly(RejectReason.INVALID_RANGE);
        assertThat(ledger.credit(new PublishFlow(stream, true, false))).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void creditForTopicsThatWereNeverUsedIsBoundedAndEndsWithThePeer() {
        for (int i = 0; i < CreditLedger.MAX_GRANTS_PER_PEER + 3; i++) {
            ledger.granted(PEER, new Credit("t" + i, 0, Demand.PAUSE), now, effects::add);
        }
        assertThat(effects).extracting("reason").hasSize(3).containsOnly(RejectReason.TOO_MANY_STREAMS);

        ledger.memberGone(PEER, effects::add);

        assertThat(ledger.isIdle()).isTrue();
    }
}
