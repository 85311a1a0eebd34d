package dev.grapevine.runtime.limit;

import static dev.grapevine.runtime.limit.BucketMessage.Kind.COPY;
import static dev.grapevine.runtime.limit.BucketMessage.Kind.FETCH;
import static dev.grapevine.runtime.limit.BucketMessage.Kind.PROBE;
import static dev.grapevine.runtime.limit.BucketMessage.Kind.RUN;
import static dev.grapevine.runtime.limit.BucketMessage.Kind.SYNC;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import dev.grapevine.runtime.limit.BucketMessage.Kind;
import dev.grapevine.runtime.limit.BucketPeer.Exchange;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The exact requests of one member, whose only peer is played by the test. */
@NullMarked
class BucketCoreTest implements BucketCore.Effects {

    private static final long MILLI = 1_000_000;
    private static final LimitAlgorithm LIMIT = new LimitAlgorithm.TokenBucket(3_600_000 * MILLI, 100);

    private final List<Member> members = members();
    private final MemberId self = members.get(0).id();
    private final Member peer = members.get(1);
    private final BucketTable table = new BucketTable(64 << 20, new BucketClock(self, 1, 0), () -> {});
    private final BucketCore core = new BucketCore(self, LIMIT.type(), table, this, 1 << 20, 0);
    private final BucketKey own = key(true);
    private final BucketKey foreign = key(false);

    private final List<Exchange> sent = new ArrayList<>();
    private final List<Exchange> cancelled = new ArrayList<>();
    private List<Member> responders = members;
    private List<Member> present = members;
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
        core.advance(responders, present, now);
        input.run();
        core.flush();
    }

    @Override
    public void send(Exchange exchange) {
        sent.add(exchange);
        exchange.cancellation = () -> cancelled.add(exchange);
    }

    @Override
    public void reportSilence(Member member) {}

    private void pass(long millis) {
        long end = now + millis * MILLI;
        while (core.timer.tickAt() <= end) {
            now = Math.max(now, core.timer.tickAt());
            step(core::tick);
        }
        now = end;
    }

    private static Item command(BucketKey key, long permits, long nanosToLive) {
        return Item.command(key, Bytes.wrap(LIMIT.take(permits, 0)), nanosToLive);
    }

    private BucketCall call(MemberId... excluded) {
        return new BucketCall(1, List.of(excluded), call -> ended++);
    }

    private void take(BucketKey key, long permits, int calls) {
        step(() -> {
            for (int i = 0; i < calls; i++) {
                core.execute(call(), List.of(command(key, permits, BucketCore.DEADLINE_NANOS)));
            }
        });
    }

    private void receive(Kind kind, List<MemberId> excluded, boolean isComplete) {
        BucketMessage request = new BucketMessage(kind, excluded, List.of(), 1, isComplete);
        step(() -> core.onRequest(peer, request, new BucketCall(1, excluded, call -> {})));
    }

    /** Expects one request since the last. */
    private Exchange expect(Kind kind, int items) {
        assertThat(sent).hasSize(1);
        Exchange exchange = sent.remove(0);
        assertThat(exchange.kind()).isEqualTo(kind);
        assertThat(exchange.message.items()).hasSize(items);
        return exchange;
    }

    private void confirm(Exchange exchange) {
        step(() ->
                core.onReply(exchange, new BucketMessage(COPY, List.of(), List.of(), exchange.message.view(), true)));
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
        confirm(expect(COPY, 1));

        take(own, 1, 50);
        pass(24);
        assertThat(ended).isEqualTo(51);
        assertThat(sent).isEmpty();
        pass(1);

        expect(COPY, 1);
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
        step(() -> core.onDecided(first, new byte[16]));

        expect(RUN, 14);
    }

    @Test
    void aResetWaitsForTheOtherCopyForAtMost250Millis() {
        sync();
        take(own, 0, 1);
        Exchange copy = expect(COPY, 1);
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
    void aTimeoutCancelsTheRequestsAndDecidesHere() {
        sync();
        take(foreign, 1, 1);
        Exchange run = expect(RUN, 1);

        pass(749);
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

        step(() -> core.onLost(run));
        pass(50);

        assertThat(ended).isZero();
        assertThat(sent).containsExactly(run);
    }

    @Test
    void aRequestToAMemberThatIsGoneStillTimesOutBeforeTheDeadline() {
        sync();
        take(foreign, 1, 1);
        Exchange run = expect(RUN, 1);

        responders = members.subList(0, 1);
        present = responders;
        pass(749);
        assertThat(ended).as("a member that has left may still answer").isZero();
        pass(1);

        assertThat(cancelled).containsExactly(run);
        assertThat(ended).isEqualTo(1);
    }

    @Test
    void otherRepliesDoNotExtendACommandsWait() {
        sync();
        take(foreign, 1, 1);
        assertThat(expect(RUN, 1).message.items().get(0).nanosToLive()).isEqualTo(750 * MILLI / 4 * 3);

        for (int write = 0; write < 3; write++) {
            take(own, 1, 1);
            confirm(expect(COPY, 1));
            pass(250);
        }

        assertThat(ended).isEqualTo(4);
    }

    @Test
    void aForwardedCommandIsDecidedAtTheDeadlineThatItCarries() {
        sync();
        step(() -> core.execute(call(), List.of(command(foreign, 1, 120 * MILLI))));

        pass(119);
        assertThat(ended).isZero();
        pass(1);

        assertThat(ended).isEqualTo(1);
    }

    @Test
    void aPeerThatIsSilentForTheCallerGets150MillisToAnswer() {
        sync();
        pass(500);
        step(() -> core.execute(call(peer.id()), List.of(command(foreign, 1, BucketCore.DEADLINE_NANOS))));
        Exchange run = expect(RUN, 1);

        pass(149);
        assertThat(ended).isZero();
        pass(1);

        assertThat(ended).isEqualTo(1);
        assertThat(cancelled).containsExactly(run);
    }

    @Test
    void aPeerThatWakesJustBeforeTheTimeoutMayStillAnswer() {
        sync();
        take(foreign, 1, 1);
        pass(749);

        receive(SYNC, List.of(), true);
        pass(50);
        assertThat(ended).isZero();
        receive(SYNC, List.of(), true);
        pass(1);

        assertThat(ended).isEqualTo(1);
    }

    @Test
    void anOwnerDoesNotWaitForAPeerThatHasStoodInForIt() {
        sync();
        receive(PROBE, List.of(self), false);
        receive(COPY, List.of(), false);

        take(own, 1, 1);

        assertThat(ended).isEqualTo(1);
    }

    @Test
    void anOwnerThatWakesAlsoWaitsForAPeerThatHasStoodInForIt() {
        sync();
        take(own, 1, 1);
        confirm(expect(COPY, 1));
        receive(PROBE, List.of(self), false);
        now += 1_500 * MILLI;

        take(own, 1, 1);

        expect(FETCH, 1);
        assertThat(ended).isEqualTo(1);
    }

    @Tag("ci")
    @Test
    void aNewMemberGets300000BucketsInSlicesAndIsToldThatItLacksSomeUntilThen() {
        responders = members.subList(0, 1);
        step(() -> LongStream.range(0, 300_000)
                .forEach(key -> core.execute(call(), List.of(command(new BucketKey(key, key), 1, 0)))));

        responders = members;
        step(core::tick);
        assertThat(expect(SYNC, 0).message.isComplete()).isFalse();
        pass(800);
        long unsent = core.countUnsent();
        pass(1);
        assertThat(core.countUnsent() - unsent).isEqualTo(512);
        pass(400);

        assertThat(core.countUnsent()).isEqualTo(300_000);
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
        now += 701 * MILLI;

        take(own, 1, 1);

        Exchange fetch = expect(FETCH, 1);
        assertThat(ended).isZero();
        confirm(fetch);
        assertThat(ended).isEqualTo(1);
    }
}
