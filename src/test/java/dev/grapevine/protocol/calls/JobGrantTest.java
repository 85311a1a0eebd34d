package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.QUEUE;
import static dev.grapevine.protocol.calls.CallFixtures.call;
import static dev.grapevine.protocol.calls.CallFixtures.job;
import static dev.grapevine.protocol.calls.CallFixtures.reply;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.CallMessage.Grant;
import dev.grapevine.protocol.frame.CallMessage.GrantEnd;
import dev.grapevine.protocol.frame.CallMessage.Offer;
import dev.grapevine.protocol.frame.CallMessage.Reply;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent.Execute;
import dev.grapevine.protocol.step.CallEvent.Recall;
import org.junit.jupiter.api.Test;

class JobGrantTest {

    private final CoreDriver node = new CoreDriver(1);

    @Test
    void aRefusedSenderSendsJobsOnlyAgainstGrantsUntilItHasNoneLeft() {
        ScriptedPeer worker = new ScriptedPeer(node, 2, new Offer(QUEUE, 2));
        node.apply(job(1), job(2), job(3));
        assertThat(worker.take()).containsExactly(call(1, QUEUE), call(2, QUEUE));
        worker.send(busy(1, 2), reply(2, Status.COMPLETED));
        node.advance(5_000);
        assertThat(worker.take()).isEmpty();

        worker.send(new Grant(QUEUE, 1));
        assertThat(worker.take()).containsExactly(call(1, QUEUE), new GrantEnd(QUEUE, true));
        worker.send(reply(1, Status.COMPLETED), new Grant(QUEUE, 2));
        assertThat(worker.take()).containsExactly(call(3, QUEUE), new GrantEnd(QUEUE, false));
        node.apply(job(4));
        assertThat(worker.take()).containsExactly(call(4, QUEUE));
    }

    @Test
    void refusedSendersTakeTurns() {
        work();
        ScriptedPeer first = new ScriptedPeer(node, 2);
        ScriptedPeer second = new ScriptedPeer(node, 3);
        Execute running = occupyAndRefuse(first, second);
        for (int turn = 0; turn < 4; turn++) {
            ScriptedPeer granted = turn % 2 == 0 ? first : second;
            node.finish(running, Status.FAILED);
            assertThat(granted.take()).filteredOn(Grant.class::isInstance).containsExactly(new Grant(QUEUE, 1));
            assertThat((granted == first ? second : first).take()).noneMatch(Grant.class::isInstance);
            granted.send(call(10 + turn, QUEUE), new GrantEnd(QUEUE, true));
            running = node.takeExecute();
        }
    }

    @Test
    void anUnansweredGrantReservesTheCapacityForOneSecond() {
        work();
        ScriptedPeer silent = new ScriptedPeer(node, 2);
        ScriptedPeer next = new ScriptedPeer(node, 3);
        node.finish(occupyAndRefuse(silent, next), Status.FAILED);
        assertThat(silent.take()).endsWith(new Grant(QUEUE, 1));
        node.advance(950);
        assertThat(next.take()).isEmpty();
        node.advance(50);
        assertThat(next.take()).containsExactly(new Grant(QUEUE, 1));

        silent.send(call(2, QUEUE));
        assertThat(silent.take()).containsExactly(busy(2, 1));
    }

    @Test
    void aGrantPassesOnAtOnceWhenItIsReleasedOrItsSenderIsGone() {
        work();
        ScriptedPeer idle = new ScriptedPeer(node, 2);
        ScriptedPeer dying = new ScriptedPeer(node, 3);
        ScriptedPeer last = new ScriptedPeer(node, 4);
        node.finish(occupyAndRefuse(idle, dying, last), Status.FAILED);
        idle.send(new GrantEnd(QUEUE, false));
        assertThat(dying.take()).containsExactly(new Grant(QUEUE, 1));
        assertThat(last.take()).isEmpty();
        node.remove(dying.member);
        assertThat(last.take()).containsExactly(new Grant(QUEUE, 1));
    }

    @Test
    void aShortJobAllowsAPrefetchWhichIsRecalledIfItDoesNotStartWithinAHundredMilliseconds() {
        work();
        ScriptedPeer sender = new ScriptedPeer(node, 2);
        sender.send(call(1, QUEUE));
        node.finish(node.takeExecute(), Status.COMPLETED);
        assertThat(sender.take()).containsExactly(new Reply(1, Status.COMPLETED, 2, Bytes.EMPTY));

        sender.send(call(2, QUEUE));
        node.takeExecute();
        sender.send(call(3, QUEUE));
        Execute prefetched = node.takeExecute();
        node.advance(50);
        assertThat(node.takeEvents()).isEmpty();
        node.advance(50);
        assertThat(node.takeEvents()).containsExactly(new Recall(prefetched.execution()));
        node.finish(prefetched, Status.BUSY);
        assertThat(sender.take()).containsExactly(busy(3, 1));
    }

    private void work() {
        node.apply(new CallCommand.Serve(1, QUEUE, 1, false));
        node.takeEvents();
    }

    /** Starts a job of the first sender, and then has one job of each refused. */
    private Execute occupyAndRefuse(ScriptedPeer... senders) {
        senders[0].send(call(1, QUEUE));
        for (ScriptedPeer sender : senders) {
            sender.send(call(2, QUEUE));
            assertThat(sender.take()).containsExactly(busy(2, 1));
        }
        return node.takeExecute();
    }

    private static Reply busy(long id, int window) {
        return new Reply(id, Status.BUSY, window, Bytes.EMPTY);
    }
}
