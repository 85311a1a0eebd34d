package dev.grapevine.runtime.limit;

import static dev.grapevine.runtime.limit.BucketMessage.MERGE;
import static dev.grapevine.runtime.limit.BucketMessage.RUN;
import static dev.grapevine.runtime.limit.BucketMessage.SYNC;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import dev.grapevine.runtime.limit.BucketPeer.Exchange;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** The exact requests of one member, whose only peer is played by the test. */
@NullMarked
class BucketCoreTest {

    private static final long MILLI = 1_000_000;
    private static final LimitAlgorithm LIMIT = new LimitAlgorithm.TokenBucket(3_600_000 * MILLI, 100);

    private final List<Member> members = members();
    private final MemberId self = members.get(0).id();
    private final Member peer = members.get(1);
    private final BucketTable table = new BucketTable(1 << 20, new BucketClock(self, 1, 0), () -> {});
    private final BucketCore core = new BucketCore(self, LIMIT.type(), table, 1 << 20, 0);
    private final BucketKey own = key(true);
    private final BucketKey foreign = key(false);

    private final List<Exchange> sent = new ArrayList<>();
    private final List<Exchange> cancelled = new ArrayList<>();
    private List<Member> responders = members;
    private int ended;
    private long now;

    private static List<Member> members() {
        SimulatedCluster cluster = SimulatedCluster.builder().members(2).start();
        cluster.awaitMembership(Duration.ofSeconds(20));
        return cluster.node(0).members();
    }

    private BucketKey key(boolean isOwn) {
        return LongStream.range(0, 100)
                .mapToObj(number -> new BucketKey(number, number))
                .filter(key -> key.rank(self) > key.rank(peer.id()) == isOwn)
                .findFirst()
                .orElseThrow();
    }

    private void step(Runnable input) {
        core.advance(responders, members, now);
        input.run();
        BucketCore.Output output = core.takeOutput();
        sent.addAll(output.sends);
        cancelled.addAll(output.cancellations);
        ended += output.ended.size();
    }

    private void pass(long millis) {
        long end = now + millis * MILLI;
        while (core.tickAt() <= end) {
            now = Math.max(now, core.tickAt());
            step(core::tick);
        }
        now = end;
    }

    private void take(BucketKey key, long permits, int calls) {
        step(() -> {
            for (int i = 0; i < calls; i++) {
                core.execute(
                        new BucketCall(1, List.of(), true, call -> {}),
                        new Item(key, Bytes.wrap(LIMIT.take(permits, 0))));
            }
        });
    }

    /** Expects one request since the last. */
    private Exchange expect(byte type, int items) {
        assertThat(sent).hasSize(1);
        Exchange exchange = sent.remove(0);
        assertThat(exchange.message.type()).isEqualTo(type);
        assertThat(exchange.message.items()).hasSize(items);
        return exchange;
    }

    private void confirm(Exchange exchange) {
        step(() ->
                core.replied(exchange, new BucketMessage(MERGE, List.of(), List.of(), exchange.message.view(), true)));
    }

    private void sync() {
        step(core::tick);
        confirm(expect(SYNC, 0));
    }

    @Test
    void anIdleStoreSendsNothing() {
        sync();

        pass(60_000);

        assertThat(sent).isEmpty();
    }

    @Test
    void theFirstWriteIsCopiedAtOnceAndLaterOnesInOneItemAfter25Millis() {
        sync();
        take(own, 1, 1);
        confirm(expect(MERGE, 1));

        take(own, 1, 50);
        pass(24);
        assertThat(ended).isEqualTo(51);
        assertThat(sent).isEmpty();
        pass(1);

        expect(MERGE, 1);
    }

    @Test
    void commandsBehindTwoRequestsShareTheNext() {
        sync();
        take(foreign, 1, 1);
        Exchange first = expect(RUN, 1);
        take(foreign, 1, 1);
        expect(RUN, 1);

        for (int call = 0; call < 14; call++) {
            take(foreign, 1, 1);
        }
        assertThat(sent).isEmpty();
        step(() -> core.decided(first, new byte[16]));

        expect(RUN, 14);
    }

    @Test
    void aResetWaitsForTheOtherCopyForAtMost250Millis() {
        sync();
        take(own, 0, 1);
        Exchange copy = expect(MERGE, 1);
        assertThat(ended).isZero();
        confirm(copy);
        assertThat(ended).isEqualTo(1);

        take(own, 0, 1);
        pass(249);
        assertThat(ended).isEqualTo(1);
        pass(51);
        assertThat(ended).isEqualTo(2);
    }

    @Test
    void aSecondOfSilenceCancelsTheRequestsAndDecidesHere() {
        sync();
        take(foreign, 1, 1);
        Exchange run = expect(RUN, 1);

        pass(999);
        assertThat(ended).isZero();
        pass(1);

        assertThat(ended).isEqualTo(1);
        assertThat(cancelled).contains(run);
    }

    @Test
    void aMemberWhoseOfferLapsesIsAskedAgain() {
        sync();
        responders = members.subList(0, 1);
        take(foreign, 1, 1);
        Exchange run = expect(RUN, 1);

        step(() -> core.lost(run));
        pass(50);

        assertThat(ended).isZero();
        assertThat(sent).containsExactly(run);
    }

    @Test
    void aPeerThatAnswersProbesIsNotExcluded() {
        sync();
        take(foreign, 1, 1);
        expect(RUN, 1);

        for (int probe = 0; probe < 20; probe++) {
            pass(250);
            confirm(expect(MERGE, 0));
        }

        assertThat(ended).isZero();
    }

    @Test
    void ownPausesDoNotCountAsAPeersSilence() {
        sync();
        take(foreign, 1, 1);

        now += 5_000 * MILLI;
        pass(0);

        assertThat(cancelled).isEmpty();
        assertThat(ended).isZero();
    }

    @Test
    void anOwnerThatWakesFetchesTheBucketBeforeItDecides() {
        sync();
        now += 801 * MILLI;

        take(own, 1, 1);

        Exchange fetch = expect(SYNC, 1);
        assertThat(ended).isZero();
        confirm(fetch);
        assertThat(ended).isEqualTo(1);
    }
}
