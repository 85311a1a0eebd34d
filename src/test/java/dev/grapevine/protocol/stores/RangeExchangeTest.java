package dev.grapevine.protocol.stores;

import static dev.grapevine.protocol.stores.Fixture.PEER;
import static dev.grapevine.protocol.stores.Fixture.STORE;
import static dev.grapevine.protocol.stores.Fixture.bytes;
import static dev.grapevine.protocol.stores.Fixture.put;
import static dev.grapevine.protocol.stores.Fixture.rejections;
import static dev.grapevine.protocol.stores.Fixture.sent;
import static dev.grapevine.protocol.stores.Fixture.settings;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Cut;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Entry;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeEntries;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeSums;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Span;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateOffer;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateOutline;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateRequest;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreDigest;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A member that was away for longer than the log of a peer reaches asks for what differs; nonsense is refused. */
class RangeExchangeTest {

    private static final int SIZE = 1000;

    /** Keeps nothing to hand on. */
    private final Fixture peer = new Fixture(settings(0, 64 << 10, 100, 10));

    private final Fixture away = new Fixture(AntiEntropySettings.defaults());

    /** Both hold the same, then the peer applies more. */
    private List<Effect> offer(int size) {
        peer.linkUp(PEER);
        away.linkUp(PEER);
        for (int i = 1; i <= size; i++) {
            peer.receive(PEER, put(PEER, i, 0, "k" + i, "v"));
            away.receive(PEER, put(PEER, i, 0, "k" + i, "v"));
        }
        peer.receive(PEER, put(PEER, size + 1, 1, "k7", "new", new Dot(PEER, 7)));
        away.pass(Duration.ofSeconds(1));
        CausalContext context = context(size + 1);
        away.receive(PEER, new StoreDigest(STORE, context, false, 1L));
        return away.receive(PEER, new StateOffer(STORE));
    }

    private static CausalContext context(long run) {
        return new CausalContext(VersionVector.of(Map.of(PEER, run)), List.of());
    }

    @Test
    void onlyWhatDiffersIsSent() {
        ArrayDeque<RangeQuery> queries = new ArrayDeque<>(sent(offer(SIZE), RangeQuery.class));
        assertThat(queries).hasSize(1);
        int entries = 0;
        List<Effect> last = List.of();
        while (!queries.isEmpty()) {
            for (RangeFrame answer : sent(peer.receive(PEER, queries.remove()), RangeFrame.class)) {
                entries += answer instanceof RangeEntries come ? come.entries().size() : 0;
                last = away.receive(PEER, answer);
                queries.addAll(sent(last, RangeQuery.class));
            }
        }
        assertThat(entries).isEqualTo(1);
        assertThat(last)
                .contains(
                        new Effect.Noted(ProtocolEvent.STATE_COMPARED, 1),
                        new Effect.Noted(ProtocolEvent.STATE_TRANSFERRED, 1))
                .hasAtLeastOneElementOfType(Effect.StateMerged.class);
        assertThat(away.core.digest(STORE)).isEqualTo(peer.core.digest(STORE));
    }

    @Test
    void whoHoldsLittleFetchesTheWholeState() {
        assertThat(sent(offer(StateFetcher.MIN_KEYS_TO_RECONCILE - 1), StateRequest.class))
                .hasSize(1);
    }

    @Test
    void anUnansweredQuestionIsAskedAgainAndThenTheWholeStateIsFetched() {
        RangeQuery first = sent(offer(SIZE), RangeQuery.class).get(0);
        away.pass(Duration.ofMillis(1250));
        assertThat(sent(away.tick(), RangeQuery.class)).containsExactly(first);
        away.pass(Duration.ofMillis(3750));
        assertThat(sent(away.tick(), StateRequest.class))
                .containsExactly(new StateRequest(STORE, first.session(), null, 16));
    }

    @Test
    void aPeerThatCannotTellOfARangeIsAskedForTheWholeState() {
        long session = sent(offer(SIZE), RangeQuery.class).get(0).session();
        assertThat(sent(away.receive(PEER, outline(session, SIZE, Cut.NONE)), StateRequest.class))
                .hasSize(1);
        // What was under way is no fault of the peer's.
        assertThat(away.receive(PEER, new RangeSums(STORE, session, 1, List.of())))
                .containsExactly(new Effect.Noted(ProtocolEvent.DUPLICATE_OPERATION, 1));
    }

    @Test
    void aStateWhoseSumIsAnotherThanWasToldIsFetchedWhole() {
        long session = sent(offer(SIZE), RangeQuery.class).get(0).session();
        assertThat(sent(away.receive(PEER, outline(session, 0, Cut.NONE)), StateRequest.class))
                .hasSize(1);
        assertThat(away.entries()).hasSize(SIZE);
    }

    @Test
    void outlinesThatMakeNoSenseAreRefused() {
        long session = sent(offer(SIZE), RangeQuery.class).get(0).session();
        Bytes a = bytes("a");
        Bytes b = bytes("b");
        for (Cut cut : List.of(
                new Cut(Bytes.EMPTY, List.of(), sums(3)), // not a hash for each entry
                new Cut(Bytes.EMPTY, List.of(a), sums(3)), // more pieces than limits
                new Cut(Bytes.EMPTY, List.of(a), Bytes.copyOf(new byte[7])), // half a sum
                new Cut(Bytes.EMPTY, List.of(b, a), sums(3)), // limits that fall
                new Cut(Bytes.EMPTY, List.of(a, a), sums(3)), // an empty piece
                new Cut(Bytes.EMPTY, List.of(Bytes.EMPTY), sums(2)))) {
            assertRefused(outline(session, SIZE, cut));
        }
        assertRefused(outline(session, 1, new Cut(Bytes.EMPTY, List.of(a), sums(2)))); // more pieces than entries
        assertRefused(outline(session, -1, Cut.NONE));
        assertRefused(outline(session + 1, SIZE, new Cut(Bytes.EMPTY, List.of(a), sums(2))));
        assertRefused(new StateOutline(STORE, session, SIZE, 1, context(0), Cut.NONE));
        assertRefused(new StateOutline("unknown", session, SIZE, 1, context(1), Cut.NONE));
        assertRefused(new RangeSums(STORE, session, 1, List.of())); // an answer to what was never asked
    }

    @Test
    void sumsAndEntriesThatMakeNoSenseAreRefused() {
        long session = sent(offer(SIZE), RangeQuery.class).get(0).session();
        List<RangeQuery> asked = sent(
                away.receive(PEER, outline(session, SIZE, new Cut(Bytes.EMPTY, List.of(bytes("k5")), sums(2)))),
                RangeQuery.class);
        assertThat(asked)
                .containsExactly(new RangeQuery(
                        STORE, session, 1, false, List.of(new Span(0, SIZE / 2), new Span(SIZE / 2, SIZE / 2))));
        Cut beyond = new Cut(Bytes.EMPTY, List.of(bytes("k6")), sums(2));
        assertRefused(new RangeSums(STORE, session, 1, List.of(beyond)));
        Cut within = new Cut(Bytes.EMPTY, List.of(bytes("k3")), sums(2));
        assertRefused(new RangeSums(STORE, session, 1, List.of(within, beyond, beyond)));
        assertRefused(new RangeSums(STORE, session, 2, List.of(within)));
        Entry entry = new Entry(bytes("k1"), new Dot(PEER, 1), HybridTimestamp.ZERO, bytes("x"));
        assertRefused(new RangeEntries(STORE, session, 1, List.of(entry)));
    }

    @Test
    void entriesThatContradictThemselvesAreRefused() {
        long session = sent(offer(SIZE), RangeQuery.class).get(0).session();
        // Nothing is held here from "x" on, so the entries are asked for at once.
        Cut cut = new Cut(Bytes.EMPTY, List.of(bytes("x")), bytes("any sums"));
        List<RangeQuery> asked = sent(away.receive(PEER, outline(session, 4, cut)), RangeQuery.class);
        assertThat(asked).extracting(RangeQuery::entries).containsExactly(true, false);
        Entry x = new Entry(bytes("x"), new Dot(PEER, 1), HybridTimestamp.ZERO, bytes("x"));
        Entry y = new Entry(bytes("y"), new Dot(PEER, 2), HybridTimestamp.ZERO, bytes("x"));
        Entry z = new Entry(bytes("z"), new Dot(PEER, 3), HybridTimestamp.ZERO, bytes("x"));
        Entry unknown = new Entry(bytes("x"), new Dot(PEER, SIZE + 2), HybridTimestamp.ZERO, bytes("x"));
        assertRefused(new RangeEntries(STORE, session, 1, List.of(y, x))); // in no order
        assertRefused(new RangeEntries(STORE, session, 1, List.of(unknown))); // not in the context
        assertRefused(new RangeEntries(STORE, session, 1, List.of(x, y, z))); // more than were asked for
        assertThat(rejections(away.receive(PEER, new RangeEntries(STORE, session, 1, List.of(x, y)))))
                .isEmpty();
    }

    @Test
    void questionsThatMakeNoSenseAreRefused() {
        offer(SIZE);
        peer.receive(PEER, new RangeQuery(STORE, 7, 0, false, List.of()));
        for (RangeQuery query : List.of(
                new RangeQuery(STORE, 7, 0, false, List.of(new Span(0, 1))),
                new RangeQuery(STORE, 7, 0, true, List.of()),
                new RangeQuery(STORE, 7, -1, false, List.of(new Span(0, 1))),
                new RangeQuery(STORE, 7, 1, false, List.of()),
                new RangeQuery(STORE, 7, 1, false, List.of(new Span(-1, 1))),
                new RangeQuery(STORE, 7, 1, false, List.of(new Span(0, 0))),
                new RangeQuery(STORE, 7, 1, false, List.of(new Span(SIZE, 1))),
                new RangeQuery(STORE, 7, 1, false, List.of(new Span(Integer.MAX_VALUE, Integer.MAX_VALUE))),
                new RangeQuery(STORE, 7, 1, true, List.of(new Span(0, RangeFrame.MAX_WANTED + 1))),
                new RangeQuery("unknown", 7, 0, false, List.of()))) {
            assertThat(rejections(peer.receive(PEER, query)))
                    .as("%s", query)
                    .containsExactly(RejectReason.INVALID_RANGE);
        }
        assertThat(rejections(peer.receive(Fixture.THIRD, new RangeQuery(STORE, 7, 0, false, List.of()))))
                .as("without a link")
                .containsExactly(RejectReason.INVALID_RANGE);
        // A session that is over cannot be gone on with, which is nobody's fault.
        assertThat(peer.receive(PEER, new RangeQuery(STORE, 8, 1, false, List.of(new Span(0, 1)))))
                .extracting(effect -> ((Effect.Send) effect).frame())
                .containsExactly(new RangeSums(STORE, 8, 1, List.of()));
    }

    private static StateOutline outline(long session, int keys, Cut cut) {
        return new StateOutline(STORE, session, keys, 1, context(SIZE + 1), cut);
    }

    private static Bytes sums(int pieces) {
        return Bytes.copyOf(new byte[4 * pieces]);
    }

    private void assertRefused(RangeFrame frame) {
        long before = away.core.digest(STORE);
        List<Effect> effects = away.receive(PEER, frame);
        assertThat(rejections(effects)).as("%s", frame).containsExactly(RejectReason.INVALID_RANGE);
        assertThat(effects).hasSize(1);
        assertThat(away.core.digest(STORE)).isEqualTo(before);
    }
}
