package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.QUEUE;
import static dev.grapevine.protocol.calls.CallFixtures.SECOND;
import static dev.grapevine.protocol.calls.CallFixtures.job;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.CallMessage.Call;
import dev.grapevine.protocol.frame.CallMessage.Offer;
import dev.grapevine.protocol.frame.CallMessage.Reply;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.frame.CallMessage.Sync;
import dev.grapevine.protocol.frame.CallMessage.Synced;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.JobPolicy;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The node has no storage, and one peer. */
@NullMarked
class JobMarkerTest {

    private static final long SERIAL = 100;

    private final CoreDriver node = new CoreDriver(1);
    private final ScriptedPeer peer = new ScriptedPeer(node, 2);

    @BeforeEach
    void holdData() {
        node.hasUnstoredData = true;
    }

    @Test
    void anOwnJobStartsWhenItsMarkIsConfirmedAndIsUnmarkedAtItsEnd() {
        work();

        node.apply(stored(1));
        assertThat(peer.take()).containsExactly(new Sync(SERIAL + 1, true));
        assertThat(node.takeEvents()).isEmpty();

        peer.send(new Synced());
        node.finish(node.takeExecute(), Status.COMPLETED);
        assertThat(peer.take()).containsExactly(new Sync(SERIAL + 1, false));
    }

    @Test
    void aJobStartsWhenTheCopyOfItsMarkIsConfirmed() {
        work();
        node.apply(stored(1));
        assertThat(node.urgent).containsExactly(new Sync(SERIAL + 1, true, 3));

        peer.sendUnnumbered(new Synced(3, 3));

        assertThat(node.takeExecute().call().id()).isEqualTo(1);
    }

    @Test
    void aJobWhoseCopyWasLostWaitsForTheOriginal() {
        work(2);
        node.apply(stored(1));
        node.apply(stored(2));

        peer.sendUnnumbered(new Synced(4, 4));
        assertThat(node.takeEvents()).isEmpty();

        peer.send(new Synced());
        assertThat(node.takeEvents()).hasSize(2).hasOnlyElementsOfType(CallEvent.Execute.class);
    }

    @Test
    void aCopyOutlastsTheEarlierRemovalThatItOvertook() {
        work();

        peer.sendUnnumbered(new Sync(7, true, 4), new Sync(8, true, 5));
        peer.send(new Sync(7, true), new Sync(7, false));
        node.remove(peer.member);

        assertThat(node.urgent).containsExactly(new Synced(4, 5));
        assertThat(node.lastMarks).containsExactlyInAnyOrder(7L, 8L);
    }

    @Test
    void aLateCopyDoesNotRestoreARemovedMark() {
        work();

        peer.send(new Sync(7, true), new Sync(7, false), new Sync(8, true));
        peer.sendUnnumbered(new Sync(7, true, 2));
        node.remove(peer.member);

        assertThat(node.lastMarks).containsExactly(8L);
    }

    @Test
    void oneProbePrecedesAWholeBacklogForThePeer() {
        work();
        peer.send(new Offer(QUEUE, 2));
        node.apply(LongStream.rangeClosed(1, 4).mapToObj(JobMarkerTest::stored).toArray(CallCommand[]::new));
        assertThat(peer.take()).containsExactly(new Sync(SERIAL + 1, true), new Sync());

        peer.sendUnnumbered(new Synced(3, 4));
        assertThat(calls()).containsExactly(2L, 3L);

        peer.send(new Reply(2, Status.COMPLETED, 2, Bytes.EMPTY));
        assertThat(calls()).containsExactly(4L);
    }

    @Test
    void aHeldJobStartsWhenThePeerIsGone() {
        work();
        node.apply(stored(1));

        node.remove(peer.member);

        assertThat(node.takeExecute().call().id()).isEqualTo(1);
    }

    @Test
    void anOwnJobOfSendIsNotMarked() {
        work();

        assertStartsUnmarked(job(1));
    }

    @Test
    void aMemberWithStorageMarksNothing() {
        work();
        node.hasUnstoredData = false;

        assertStartsUnmarked(stored(1));
    }

    @Test
    void aRunningJobIsMarkedOnceOnlyTwoOfThreeMembersRemain() {
        work();
        ScriptedPeer third = new ScriptedPeer(node, 3);
        assertStartsUnmarked(stored(1));

        node.remove(third.member);

        assertThat(peer.take()).containsExactly(new Sync(SERIAL + 1, true));
    }

    @Test
    void anUnconfirmedMarkDoesNotDelayAnEarlierOffer() {
        node.apply(new CallCommand.Serve(1_000, QUEUE, 1, false), stored(1));

        peer.send(new Synced());

        assertThat(node.takeEvents()).containsExactly(new CallEvent.Completed(1_000));
    }

    @Test
    void thePeersPrefetchGrowsWithEachSuccessAndItsLossCountsForAllOfIt() {
        peer.send(new Offer(QUEUE, 1));
        node.apply(LongStream.rangeClosed(1, 10).mapToObj(JobMarkerTest::stored).toArray(CallCommand[]::new));
        assertThat(calls()).containsExactly(1L);

        peer.send(new Reply(1, Status.COMPLETED, 1_000, Bytes.EMPTY));
        assertThat(calls()).containsExactly(2L, 3L);

        node.takeEvents();
        node.remove(peer.member);
        assertThat(node.takeEvents())
                .containsExactly(
                        new CallEvent.Failed(2, Cause.RESPONDER_LOST, peer.member, Bytes.EMPTY, 1),
                        new CallEvent.Failed(3, Cause.RESPONDER_LOST, peer.member, Bytes.EMPTY, 1));
    }

    private void work() {
        work(1);
    }

    /** Each side has then sent the first sync of the session, and the node a second one. */
    private void work(int concurrency) {
        node.apply(new CallCommand.Serve(1_000, QUEUE, concurrency, false));
        peer.take();
        peer.send(new Synced());
        node.takeEvents();
    }

    private void assertStartsUnmarked(CallCommand job) {
        node.apply(job);
        assertThat(node.takeExecute().call().id()).isEqualTo(1);
        assertThat(peer.take()).isEmpty();
    }

    private List<Long> calls() {
        return peer.take().stream().map(message -> ((Call) message).id()).toList();
    }

    private static CallCommand stored(long id) {
        JobPolicy policy = new JobPolicy(3, SECOND, SECOND, 60 * SECOND, true);
        return new CallCommand.Submit(id, QUEUE, null, policy, Bytes.EMPTY, 0, SERIAL + id, JobPolicy.History.NONE);
    }
}
