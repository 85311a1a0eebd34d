package dev.grapevine.protocol.writes;

import static dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate.Kind.ANNOUNCE;
import static dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate.Kind.DETACH;
import static dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate.Kind.GRAFT;
import static dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate.Kind.REQUEST;
import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.CLE;
import static dev.grapevine.protocol.topics.Fixture.origin;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate;
import dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate.Kind;
import dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate.Position;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.peer.FakeCluster;
import dev.grapevine.protocol.rumor.RumorSettings;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** This member has the neighbours Ann, Ben and Cle, and no link to the writer. */
@NullMarked
class WriteTreesTest {

    private static final Origin WRITER = origin(9);

    private final FakeCluster cluster = new FakeCluster(WRITER::equals);
    private final WriteTrees trees = new WriteTrees(
            RumorSettings.defaults().withMaxBytes(20_000), cluster, List.of(ANN, BEN, CLE), cluster::overload);
    private long now;

    private static Operations batch(long sequence, int bytes) {
        Operation write = new Operation(
                new Dot(WRITER, sequence),
                new HybridTimestamp(1, 0),
                Bytes.utf8("key"),
                Bytes.wrap(new byte[bytes]),
                List.of());
        return new Operations("prices", List.of(write), sequence);
    }

    private static Effect push(Origin to, long sequence) {
        return new Effect.Send(to, Lane.DATA, batch(sequence, 1));
    }

    private static Effect send(Origin to, Kind kind, long sequence) {
        return new Effect.Send(to, Lane.DATA, new TreeUpdate(kind, List.of(new Position(WRITER, sequence))));
    }

    private static List<Effect> effects(Consumer<Effects> step) {
        List<Effect> effects = new ArrayList<>();
        step.accept(effects::add);
        return effects;
    }

    private List<Effect> receive(Origin from, long sequence) {
        return receive(from, batch(sequence, 1));
    }

    private List<Effect> receive(Origin from, Operations batch) {
        return effects(out -> trees.receive(from, WRITER, batch, now, out));
    }

    private List<Effect> receive(Origin from, Kind kind, long sequence) {
        return receive(from, kind, new Position(WRITER, sequence));
    }

    private List<Effect> receive(Origin from, Kind kind, Position position) {
        return effects(out -> trees.receive(from, new TreeUpdate(kind, List.of(position)), now, out));
    }

    private List<Effect> after(long millis) {
        now += millis * 1_000_000;
        return effects(out -> trees.tick(now, out));
    }

    /** Makes Ann the parent and Ben a child, and lets the reminders of the first batch pass. */
    private void attach() {
        receive(ANN, ANNOUNCE, 1);
        receive(ANN, 1);
        receive(BEN, GRAFT, 0);
        IntStream.range(0, 3).forEach(round -> after(50));
    }

    @Test
    void theFirstAnnouncerBecomesTheParent() {
        assertThat(receive(ANN, ANNOUNCE, 7)).containsExactly(send(ANN, GRAFT, 6));
        assertThat(receive(BEN, ANNOUNCE, 7)).isEmpty();
        assertThat(receive(ANN, 7)).containsExactly(send(BEN, ANNOUNCE, 7), send(CLE, ANNOUNCE, 7));
    }

    @Test
    void aChildGetsTheBatchesAfterItsPositionAndEachLaterOne() {
        attach();
        receive(ANN, 2);
        receive(ANN, 3);

        assertThat(receive(CLE, GRAFT, 1)).containsExactly(push(CLE, 2), push(CLE, 3));
        assertThat(receive(ANN, 4)).containsExactly(push(BEN, 4), push(CLE, 4));
    }

    @Test
    void eachNeighbourButTheParentIsRemindedOfABatch() {
        attach();
        receive(ANN, 2);

        assertThat(IntStream.range(0, 3).boxed().flatMap(round -> after(50).stream()))
                .containsExactly(send(BEN, ANNOUNCE, 2), send(CLE, ANNOUNCE, 2));
        assertThat(trees.untilTick(now)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aSilentParentIsReplacedAndDetachedAtItsFirstDuplicate() {
        attach();
        receive(CLE, ANNOUNCE, 3);

        assertThat(after(49)).isEmpty();
        assertThat(after(1)).containsExactly(send(CLE, GRAFT, 1));
        assertThat(receive(ANN, 2)).contains(push(BEN, 2));
        assertThat(receive(CLE, 2)).isEmpty();
        assertThat(receive(CLE, 3)).containsExactly(push(BEN, 3));
        assertThat(receive(ANN, 3)).containsExactly(send(ANN, DETACH, 3));
    }

    @Test
    void anOverloadedMemberWaitsLongerToRemindAndToReplaceItsParent() {
        attach();
        cluster.overload = 2;
        receive(ANN, 2);
        receive(CLE, ANNOUNCE, 3);

        assertThat(after(149)).isEmpty();
        assertThat(after(1)).containsExactly(send(CLE, GRAFT, 2), send(BEN, ANNOUNCE, 2));
        assertThat(trees.untilTick(now)).isEqualTo(150_000_000);
    }

    @Test
    void aBatchThatOvertakesTheWritersCopyIsGraftedAtOnceButABacklogIsNot() {
        receive(WRITER, 1);

        assertThat(receive(BEN, ANNOUNCE, 3)).isEmpty();
        assertThat(receive(ANN, ANNOUNCE, 2)).containsExactly(send(ANN, GRAFT, 1));
        assertThat(receive(CLE, ANNOUNCE, 2)).isEmpty();
    }

    @Test
    void aParentThatLagsButDeliversIsKept() {
        attach();
        receive(CLE, ANNOUNCE, 9);
        receive(ANN, 2);

        assertThat(after(50)).doesNotContain(send(CLE, GRAFT, 2));
    }

    @Test
    void aShortHoleIsRequestedAndForwardedButALongOneIsNot() {
        attach();

        assertThat(receive(ANN, 3)).containsExactly(send(ANN, REQUEST, 2), push(BEN, 3));
        assertThat(receive(ANN, 2)).containsExactly(push(BEN, 2));
        assertThat(receive(CLE, REQUEST, 2)).containsExactly(push(CLE, 2));
        assertThat(receive(ANN, 9)).containsExactly(push(BEN, 9));
        assertThat(receive(CLE, REQUEST, 8)).isEmpty();
    }

    @Test
    void aMemberThatLosesItsParentReopensAllLinksOnce() {
        attach();

        assertThat(receive(ANN, DETACH, 1))
                .containsExactly(send(ANN, DETACH, 1), send(BEN, DETACH, 1), send(CLE, DETACH, 1));
        assertThat(receive(ANN, DETACH, 1)).isEmpty();
        assertThat(receive(CLE, ANNOUNCE, 2)).containsExactly(send(CLE, GRAFT, 1));
        assertThat(receive(CLE, 2)).doesNotContain(push(BEN, 2));
    }

    @Test
    void aTreeAtRestDetachesOnlyItsChildren() {
        attach();
        after(5_000);

        assertThat(receive(ANN, DETACH, 1)).containsExactly(send(BEN, DETACH, 1));
        assertThat(receive(CLE, ANNOUNCE, 2)).containsExactly(send(CLE, GRAFT, 1));
    }

    @Test
    void theFirstBatchAfterARestIsAnnouncedAgain() {
        attach();
        after(5_000);

        assertThat(receive(ANN, 2)).containsExactly(push(BEN, 2), send(CLE, ANNOUNCE, 2));
        assertThat(receive(ANN, 3)).containsExactly(push(BEN, 3));
    }

    @Test
    void aLostLinkEndsItsEdges() {
        attach();

        assertThat(effects(out -> trees.linkDown(BEN, out))).isEmpty();
        assertThat(receive(ANN, 2)).doesNotContain(push(BEN, 2));
        assertThat(effects(out -> trees.linkDown(ANN, out))).contains(send(CLE, DETACH, 2));
    }

    @Test
    void aNeighbourThatDetachesLearnsOfWhatItHasMissedAndOfTheNextBatch() {
        attach();
        receive(ANN, 2);

        assertThat(receive(CLE, DETACH, 1)).containsExactly(send(CLE, ANNOUNCE, 2));
        assertThat(receive(ANN, 3)).containsExactly(push(BEN, 3), send(CLE, ANNOUNCE, 3));
    }

    @Test
    void largeBatchesTakeTheBulkLaneAndAreKeptWithinTheByteLimit() {
        attach();
        IntStream.rangeClosed(2, 5).forEach(sequence -> receive(ANN, batch(sequence, 9_000)));

        assertThat(receive(CLE, GRAFT, 0))
                .containsExactly(
                        new Effect.Send(CLE, Lane.BULK, batch(4, 9_000)),
                        new Effect.Send(CLE, Lane.BULK, batch(5, 9_000)));
    }

    @Test
    void anExpiredBatchIsNeitherSuppliedNorForwardedAgain() {
        attach();
        after(5_000);

        assertThat(receive(CLE, GRAFT, 0)).isEmpty();
        assertThat(receive(ANN, 1)).isEmpty();
    }

    @Test
    void treesOfUnknownWritersAreLimitedAndEvicted() {
        long grafts = IntStream.range(100, 1_000)
                .filter(writer ->
                        !receive(ANN, ANNOUNCE, new Position(origin(writer), 1)).isEmpty())
                .count();

        assertThat(grafts).isEqualTo(256);
        assertThat(receive(ANN, ANNOUNCE, 1)).containsExactly(send(ANN, GRAFT, 0));
        after(1_000);
        assertThat(receive(ANN, ANNOUNCE, new Position(origin(1_000), 1))).hasSize(1);
    }
}
