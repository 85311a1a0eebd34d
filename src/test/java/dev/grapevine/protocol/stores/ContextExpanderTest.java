package dev.grapevine.protocol.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.SettledDots;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Applied;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Inventory;
import dev.grapevine.protocol.frame.ContextFrame;
import dev.grapevine.protocol.frame.ContextFrame.Compressed;
import dev.grapevine.protocol.frame.ContextFrame.SettledAnswer;
import dev.grapevine.protocol.frame.ContextFrame.SettledQuery;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class ContextExpanderTest {

    private static final Origin PEER = origin(-1);
    private static final Origin OTHER_PEER = origin(-2);

    private final Map<String, CausalContext> here = new HashMap<>();
    private final Map<String, CausalContext> there = new HashMap<>();
    private final ContextCompressor sender = compressor(there);
    private final ContextExpander expander = new ContextExpander(
            compressor(here),
            new BacklogDetector(AntiEntropySettings.defaults(), peer -> false),
            List.of(PEER, OTHER_PEER));
    private final ArrayDeque<Effect> effects = new ArrayDeque<>();
    private final List<AntiEntropyFrame> restored = new ArrayList<>();
    private Time now = new Time(0, 0);

    @Test
    void aKnownSettledPartCostsOnlyItsHash() {
        here.put("a", context(5000, 1));
        Applied frame = new Applied("a", 1, context(5000, 1));

        send(PEER, frame);

        assertThat(sender.compress(frame, now).size()).isLessThan(100);
        assertThat(restored).containsExactly(frame);
        assertThat(effects).isEmpty();
    }

    @Test
    void anUnknownPartIsFetchedOnceForAllPeersAndLaterFrames() {
        Applied first = new Applied("a", 1, context(100, 1));
        Applied second = new Applied("a", 2, context(100, 1));
        send(PEER, first);
        send(PEER, second);
        send(OTHER_PEER, first);
        assertThat(restored).isEmpty();

        answerQuery();
        send(OTHER_PEER, second);

        assertThat(restored).containsExactly(first, second, first, second);
        assertThat(effects).isEmpty();
        assertThat(expander.isIdle()).isTrue();
    }

    @Test
    void aMemberThatMissedADepartureFetchesOnlyTheNewestOrigins() {
        here.put("a", context(4999, 1));
        Applied frame = new Applied("a", 1, context(5000, 1));
        send(PEER, frame);

        assertThat(answerQuery().origins()).hasSize(9);
        assertThat(restored).containsExactly(frame);
    }

    @Test
    void aDifferenceInOldOriginsFetchesTheWholePart() {
        here.put("a", context(1000, 1));
        Applied frame = new Applied("a", 1, context(1000, 2));
        send(PEER, frame);

        assertThat(answerQuery().origins()).hasSize(1000);
        assertThat(restored).containsExactly(frame);
    }

    @Test
    void anInventoryIsRestoredEvenIfItsPartsExceedAnAnswerAndTheCache() {
        List<Inventory.Item> items = new ArrayList<>();
        for (int i = 1; i <= 70; i++) {
            there.put("s" + i, context(16_000, i));
            items.add(new Inventory.Item("s" + i, there.get("s" + i), 0));
        }
        Inventory page = new Inventory("s", null, false, 2, items);
        send(PEER, page);

        while (!effects.isEmpty()) {
            assertThat(answerQuery().size()).isLessThan(1 << 20);
        }

        assertThat(restored).containsExactly(page);
    }

    @Test
    void anUnansweredQueryGoesToAnotherPeerAndIsThenRepeated() {
        send(PEER, new Applied("a", 1, context(100, 1)));
        send(OTHER_PEER, new Applied("a", 1, context(100, 1)));
        assertThat(askedAt(499)).containsExactly(PEER);
        assertThat(askedAt(500)).containsExactly(OTHER_PEER);

        expander.linkDown(OTHER_PEER);
        assertThat(askedAt(999)).isEmpty();
        assertThat(askedAt(1000)).containsExactly(PEER);

        expander.linkUp(PEER);
        assertThat(askedAt(1001)).containsExactly(PEER);
    }

    @Test
    void aRepeatedQueryDoesNotDoubleTheLaterOnes() {
        for (int i = 1; i <= 200; i++) {
            send(PEER, new Applied("s" + i, 1, context(10, i)));
        }
        now = new Time(1_000_000_000L, 0);
        expander.ask(now, effects::add);
        assertThat(effects).hasSize(2);

        answerQuery();
        answerQuery();

        assertThat(effects).hasSize(1);
    }

    @Test
    void aSecondPeerIsAskedForOtherPartsThanTheSlowOne() {
        for (int i = 1; i <= 200; i++) {
            send(PEER, new Applied("s" + i, 1, context(10, i)));
            send(OTHER_PEER, new Applied("s" + i, 1, context(10, i)));
        }
        now = new Time(500_000_000L, 0);
        expander.ask(now, effects::add);

        assertThat(answerQuery().suffixes())
                .doesNotContainAnyElementsOf(answerQuery().suffixes());
    }

    @Test
    void aFrameIsDroppedIfItsSenderHasEvictedThePart() {
        send(PEER, new Applied("a", 1, context(100, 1)));
        now = new Time(30_000_000_000L, 0);
        sender.evict(now);

        answerQuery();

        assertThat(restored).isEmpty();
        assertThat(effects).containsExactly(new Effect.Noted(ProtocolEvent.STALE_DIGEST, 1));
        assertThat(expander.isIdle()).isTrue();
    }

    @Test
    void aPartWithAnImpossibleCounterIsRejected() {
        send(PEER, new Applied("a", 1, context(100, FrameValidator.MAX_COUNTER + 1)));

        answerQuery();

        assertRejected(RejectReason.INVALID_RANGE);
    }

    @Test
    void aFrameWithTooFewHashesIsRejected() {
        receive(PEER, new Compressed(List.of(), new Applied("a", 1, CausalContext.EMPTY)));

        assertRejected(RejectReason.INVALID_RANGE);
    }

    @Test
    void framesBeyondTheLimitOfHeldBytesAreRejected() {
        Applied large = new Applied("a", 1, new CausalContext(context(16_000, 1).runs(), List.of()));
        for (int bytes = 0; bytes < 17 << 20; bytes += large.size()) {
            receive(PEER, new Compressed(List.of(7L), large));
        }

        assertRejected(RejectReason.CONTEXT_OVERFLOW);
    }

    @Test
    void anOriginThatIsBothActiveAndSettledIsInvalid() {
        CausalContext active = new CausalContext(VersionVector.of(Map.of(origin(3), 1L)), List.of());

        assertThat(FrameValidator.problem(active.withSettled(context(5, 1).settled())))
                .contains("twice");
    }

    private void assertRejected(RejectReason reason) {
        assertThat(restored).isEmpty();
        assertThat(((Effect.Rejected) effects.getLast()).reason()).isEqualTo(reason);
    }

    private List<Origin> askedAt(long millis) {
        now = new Time(millis * 1_000_000, 0);
        expander.ask(now, effects::add);
        List<Origin> asked =
                effects.stream().map(send -> ((Effect.Send) send).to()).toList();
        effects.clear();
        return asked;
    }

    private void send(Origin from, AntiEntropyFrame frame) {
        receive(from, (ContextFrame) sender.compress(frame, now));
    }

    private void receive(Origin from, ContextFrame frame) {
        expander.receive(from, frame, (peer, whole) -> restored.add(whole), now, effects::add);
    }

    private SettledAnswer answerQuery() {
        Effect.Send query = (Effect.Send) effects.remove();
        sender.answer(origin(-3), (SettledQuery) query.frame(), now, effects::add);
        SettledAnswer answer = (SettledAnswer) ((Effect.Send) effects.removeLast()).frame();
        receive(query.to(), answer);
        return answer;
    }

    private static ContextCompressor compressor(Map<String, CausalContext> stores) {
        return new ContextCompressor(
                store -> stores.getOrDefault(store, CausalContext.EMPTY), UnaryOperator.identity());
    }

    private static CausalContext context(int pastWriters, long writesOfEach) {
        SettledDots.Builder past = new SettledDots.Builder(pastWriters);
        for (int i = 0; i < pastWriters; i++) {
            past.add(origin(i), writesOfEach, List.of());
        }
        return new CausalContext(VersionVector.of(Map.of(PEER, 7L)), List.of()).withSettled(past.build());
    }

    private static Origin origin(int start) {
        return new Origin(new MemberId(start, 1), 1000L + start);
    }
}
