package dev.grapevine.protocol.stores;

import static dev.grapevine.protocol.stores.Fixture.PEER;
import static dev.grapevine.protocol.stores.Fixture.SELF;
import static dev.grapevine.protocol.stores.Fixture.STORE;
import static dev.grapevine.protocol.stores.Fixture.THIRD;
import static dev.grapevine.protocol.stores.Fixture.member;
import static dev.grapevine.protocol.stores.Fixture.put;
import static dev.grapevine.protocol.stores.Fixture.rejections;
import static dev.grapevine.protocol.stores.Fixture.sent;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateChunk;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateOffer;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateRequest;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreDigest;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Restore.Syncing;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.StoredState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Origins that somebody invents fill a store up to its limit and no further, so that its digest can always be sent. */
@Tag("ci")
class OriginLimitTest {

    private final Fixture at = new Fixture(AntiEntropySettings.defaults());

    @Test
    void inventedOriginsStopAtTheLimitAndTheDigestStillFitsAFrame() {
        at.linkUp(PEER);
        List<RejectReason> refused = invent(17 * AntiEntropyFrame.MAX_ENTRIES);

        assertThat(refused).containsOnly(RejectReason.CONTEXT_OVERFLOW);
        assertThat(at.entries()).hasSize(AntiEntropyFrame.MAX_ORIGINS - 1);
        at.write("mine", "v");
        assertThat(rejections(at.receive(PEER, put(member(100), 2, 2, "k", "w"))))
                .isEmpty();
        at.pass(Duration.ofSeconds(20));
        StoreDigest digest = sent(at.tick(), StoreDigest.class).get(0);
        assertThat(digest.context().runs().get(SELF)).isEqualTo(1);
        assertThat(FrameValidator.problem(digest.context())).isNull();
        assertThat(digest.size()).isLessThan(1 << 20);
    }

    @Test
    void aChunkIsLongerWhereTheContextIsAndStillFitsAFrame() {
        at.linkUp(PEER);
        invent(2 * AntiEntropyFrame.MAX_ENTRIES);
        StateChunk chunk = sent(at.receive(PEER, new StateRequest(STORE, 1, null)), StateChunk.class)
                .get(0);
        int context = new StateChunk(STORE, 1, null, null, List.of(), chunk.context()).size();
        assertThat(chunk.size()).isBetween(context + (200 << 10), 1 << 20);
    }

    @Test
    void aRestoredStoreWithoutRoomForThisRunIsPrunedAtOnce() {
        DotMap map = new DotMap();
        for (int i = 0; i < AntiEntropyFrame.MAX_ORIGINS; i++) {
            Dot dot = new Dot(new Origin(member(100 + i).id(), 1_700_000_000_000L + i), 1);
            Bytes key = Bytes.utf8("k" + i);
            map.apply(key, dot, new Sibling(dot, new HybridTimestamp(1, 0), key), List.of());
        }
        at.core.restore(
                new Input.Restore(List.of(new StoredState(STORE, map.snapshot(), 0)), Syncing.IN_BACKGROUND),
                at.now,
                effect -> {});
        at.write("mine", "v");

        at.core.pruneOrigins(Set.of(SELF), at.now, effect -> {});

        assertThat(at.entries()).hasSize(AntiEntropyFrame.MAX_ORIGINS + 1);
        assertThat(FrameValidator.problem(
                        at.core.registry.capture().get(0).state().context()))
                .isNull();
    }

    private List<RejectReason> invent(int origins) {
        List<RejectReason> refused = new ArrayList<>();
        for (int first = 0; first < origins; first += AntiEntropyFrame.MAX_ENTRIES) {
            List<Operation> operations = new ArrayList<>();
            for (int i = first; i < first + AntiEntropyFrame.MAX_ENTRIES; i++) {
                operations.add(put(member(100 + i), 1, 1, "k" + i, "v"));
            }
            refused.addAll(rejections(at.receive(PEER, new Operations(STORE, operations))));
        }
        return refused;
    }

    @Test
    void aStateOfTooManyOriginsIsNotFetchedToItsEnd() {
        at.receive(PEER, put(THIRD, 1, 0, "k", "v"));
        TreeMap<Origin, Long> runs = new TreeMap<>();
        for (int i = 0; i < AntiEntropyFrame.MAX_ORIGINS - 1; i++) {
            runs.put(member(100 + i), 1L);
        }
        assertThat(rejectionOf(new CausalContext(VersionVector.of(runs), List.of())))
                .containsExactly(RejectReason.CONTEXT_OVERFLOW);
        assertThat(at.entries()).containsExactly("k=v");
    }

    @Test
    void aStateWithTooManyRangesAheadOfTheRunsIsNotFetchedToItsEnd() {
        at.receive(PEER, put(PEER, 3, 0, "k", "v"));
        List<DotRange> cloud = new ArrayList<>();
        for (int i = 0; i < AntiEntropyFrame.MAX_RANGES; i++) {
            cloud.add(new DotRange(THIRD, 3 + 2L * i, 3 + 2L * i));
        }
        assertThat(rejectionOf(new CausalContext(VersionVector.of(Map.of(THIRD, 1L)), cloud)))
                .containsExactly(RejectReason.CONTEXT_OVERFLOW);
        assertThat(at.entries()).containsExactly("k=v");
    }

    /** What is refused of the first chunk of a state of this context, which is offered and asked for. */
    private List<RejectReason> rejectionOf(CausalContext context) {
        at.linkUp(PEER);
        at.pass(Duration.ofMillis(100));
        at.receive(PEER, new StoreDigest(STORE, context, false));
        StateRequest request = sent(at.receive(PEER, new StateOffer(STORE)), StateRequest.class)
                .get(0);
        return rejections(at.receive(PEER, new StateChunk(STORE, request.session(), null, null, List.of(), context)));
    }
}
