package dev.grapevine.protocol.time;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.ClockFrame;
import dev.grapevine.protocol.frame.ProtocolVersion;
import dev.grapevine.protocol.peer.FakeCluster;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ClockCoreTest {

    private static final long HOUR = 3_600_000;
    private static final List<Origin> PEERS = List.of(origin(2), origin(3));

    private final FakeCluster cluster = new FakeCluster();
    private final List<Effect.Send> sent = new ArrayList<>();

    private long nanos = -1_234_567;
    private long trueMillis = 1_800_000_000_000L;
    private long error;

    private final ClockCore core =
            new ClockCore(origin(1), cluster.peers(), () -> false, effect -> sent.add((Effect.Send) effect), now());

    private static Origin origin(int id) {
        return new Origin(new MemberId(id, id), 1);
    }

    private Time now() {
        return new Time(nanos, trueMillis + error);
    }

    private long timeError() {
        return core.anchor().timeAt(nanos, trueMillis + error) - trueMillis;
    }

    private void link(int version) {
        for (Origin peer : PEERS) {
            cluster.link(peer);
            cluster.table.setVersion(peer, version);
            core.greeted(peer, version < ProtocolVersion.CLOCKS ? 0 : trueMillis, now());
            core.linkUp(peer, now());
        }
    }

    private void run(int seconds) {
        for (int i = 0; i < seconds; i++) {
            nanos += 1_000_000_000L;
            trueMillis += 1_000;
            core.beginStep(now());
            core.tick(now());
        }
    }

    /** Returns the peers' answers as of now. They arrive when the result is run. */
    private Runnable answers() {
        List<Effect.Send> queries = List.copyOf(sent);
        long millis = trueMillis;
        sent.clear();
        return () -> queries.forEach(query -> {
            long sentAt = ((ClockFrame.Query) query.frame()).sentAt();
            core.beginStep(now());
            core.receive(query.to(), new ClockFrame.Answer(sentAt, millis, millis, true), now());
        });
    }

    @Test
    void clocksThatAgreeCostOneQueryPerPeerAndHour() {
        link(ProtocolVersion.CURRENT);
        run(3_599);
        assertThat(sent).isEmpty();

        run(1);
        assertThat(sent).extracting(Effect.Send::to).isEqualTo(PEERS);
        answers().run();
        run(3_599);
        assertThat(sent).isEmpty();
    }

    @Test
    void aSuspendedMachineFollowsItsClockAndIgnoresTheAnswersFromBefore() {
        link(ProtocolVersion.CURRENT);
        run(3_600);
        Runnable outdated = answers();

        nanos += 1_000_000;
        trueMillis += HOUR;
        outdated.run();
        assertThat(core.isComparing()).isTrue();
        assertThat(timeError()).isEqualTo(1 - HOUR);

        answers().run();
        assertThat(timeError()).isZero();
    }

    @Test
    void answersThatWaitedDuringAPauseAreAskedForAgain() {
        link(ProtocolVersion.CURRENT);
        run(3_600);
        Runnable outdated = answers();

        nanos += 300_000_000_000L;
        trueMillis += 300_000;
        outdated.run();
        run(1);

        assertThat(timeError()).isZero();
        assertThat(sent).extracting(Effect.Send::to).isEqualTo(PEERS);
    }

    @Test
    void aClockThatDriftsTogetherWithTheMonotonicOneIsCorrected() {
        link(ProtocolVersion.CURRENT);
        run(3_510);
        trueMillis -= 90_000;
        error += 90_000;
        run(90);
        answers().run();
        assertThat(timeError()).isZero();

        trueMillis += 2_000;
        error -= 2_000;
        run(30);
        answers().run();
        assertThat(timeError()).isZero();
    }

    @Test
    void peersOfAnEarlierVersionAreNotAskedAndHoldNothingBack() {
        link(ProtocolVersion.OLDEST);
        run(1);
        error = HOUR;
        run(1);

        assertThat(sent).isEmpty();
        assertThat(timeError()).isEqualTo(HOUR);
    }
}
