package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.QUEUE;
import static dev.grapevine.protocol.calls.CallFixtures.SECOND;
import static dev.grapevine.protocol.calls.CallFixtures.job;
import static dev.grapevine.protocol.calls.CallFixtures.reply;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallMessage.Call;
import dev.grapevine.protocol.frame.CallMessage.Grant;
import dev.grapevine.protocol.frame.CallMessage.GrantEnd;
import dev.grapevine.protocol.frame.CallMessage.Offer;
import dev.grapevine.protocol.frame.CallMessage.Reply;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.CallEvent.Failed;
import dev.grapevine.protocol.step.CallEvent.Stall;
import dev.grapevine.protocol.step.CallEvent.Stalled;
import dev.grapevine.protocol.step.Departures;
import dev.grapevine.protocol.step.JobPolicy;
import dev.grapevine.protocol.step.JobPolicy.History;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class JobDispatcherTest {

    /** As every release sends it. */
    private static final Bytes UNDECODABLE =
            Bytes.utf8("IllegalArgumentException: Cannot decode the payload with codec json: unknown constant");

    private final CoreDriver node = new CoreDriver(1);
    private long lastId = 1_000;

    @Test
    void singleJobsAndEachBulkTakeTurns() {
        node.apply(bulk(1, 7), bulk(2, 7), bulk(3, 7), bulk(4, 8), bulk(5, 8), job(6), job(7));

        assertThat(runAll(worker(2, 1))).containsExactly(1L, 4L, 6L, 2L, 5L, 7L, 3L);
    }

    @Test
    void retriesAlternateWithFirstAttempts() {
        ScriptedPeer worker = worker(2, 1);
        node.apply(stored(1, worker), stored(2, worker), stored(3, worker), job(4), job(5));

        assertThat(runAll(worker)).containsExactly(1L, 4L, 2L, 5L, 3L);
    }

    @Test
    void aRetryWaitsForAWorkerThatHasNotFailedItAndBlocksNoOtherJob() {
        ScriptedPeer busy = occupiedWorker(2);
        ScriptedPeer idle = worker(3, 4);

        node.apply(stored(2, idle), stored(3, busy), job(4));
        assertThat(jobs(idle)).containsExactly(3L, 4L);

        busy.send(reply(1, Status.COMPLETED));
        assertThat(jobs(busy)).containsExactly(2L);
    }

    @Test
    void aGrantIsNotUsedForAJobThatFailedOnThatWorker() {
        occupiedWorker(2);
        ScriptedPeer idle = worker(3, 4);
        node.apply(stored(2, idle));

        idle.send(new Grant(QUEUE, 1));

        assertThat(idle.take()).containsExactly(new GrantEnd(QUEUE, false));
    }

    @Test
    void aRetryTakesAWorkerThatFailedItAfterWaitingAMinuteForAnother() {
        occupiedWorker(2);
        ScriptedPeer idle = worker(3, 1);
        node.apply(stored(2, idle));

        node.advance(59_950);
        assertThat(jobs(idle)).isEmpty();
        node.advance(50);
        assertThat(jobs(idle)).containsExactly(2L);
    }

    @Test
    void aRetryIsFoundBehindMoreLanesThanOneSearchCovers() {
        occupiedWorker(2);
        ScriptedPeer idle = worker(3, 1);
        for (int id = 100; id < 200; id++) {
            node.apply(stored(
                    id, List.of(idle.member.origin(), CallFixtures.member(id).origin())));
        }
        node.apply(stored(200, List.of(CallFixtures.member(200).origin())));

        List<Long> sent = new ArrayList<>();
        for (int tick = 0; tick < 10; tick++) {
            node.advance(50);
            sent.addAll(jobs(idle));
        }

        assertThat(sent).containsExactly(200L);
    }

    @Test
    void failuresThatEndTheirJobsThrottleAWorkerUntilItSucceeds() {
        occupiedWorker(2);
        ScriptedPeer broken = worker(3, 4);
        submitStored(100);

        int inAMinute = failFor(60, broken);
        assertThat(inAMinute).isBetween(10, 20);

        node.advance(10_000);
        jobs(broken).forEach(id -> broken.send(reply(id, Status.COMPLETED)));
        assertThat(jobs(broken)).hasSize(4);
    }

    @Test
    void fourBadJobsInARowDoNotThrottleAWorker() {
        occupiedWorker(2);
        ScriptedPeer worker = worker(3, 4);
        submitStored(8);

        jobs(worker).forEach(id -> worker.send(reply(id, Status.FAILED)));

        assertThat(jobs(worker)).hasSize(4);
    }

    @Test
    void allWorkersAreAtFullSpeedWhenACommonOutageEnds() {
        ScriptedPeer first = worker(2, 4);
        ScriptedPeer second = worker(3, 4);
        submitStored(2_000);
        failFor(5, first, second);

        jobs(first).forEach(id -> first.send(reply(id, Status.COMPLETED)));

        assertThat(jobs(first)).hasSize(4);
        assertThat(jobs(second)).hasSize(4);
    }

    @Test
    void aThrottledWorkerIsReleasedWhenTheLastHealthyOneLeaves() {
        ScriptedPeer healthy = occupiedWorker(2);
        ScriptedPeer broken = worker(3, 4);
        submitStored(100);
        failFor(20, broken);

        healthy.send(new Offer(QUEUE, 0));
        node.advance(50);

        assertThat(jobs(broken)).hasSize(4);
    }

    @Test
    void aHandlersFailureCountsEvenIfItReadsLikeOneOfTheCodec() {
        ScriptedPeer worker = worker(2, 1);
        node.apply(stored(1));

        worker.send(new Reply(jobs(worker).get(0), Status.FAILED, 0, UNDECODABLE));

        assertThat(node.takeEvents())
                .containsExactly(new Failed(1, Cause.HANDLER_FAILED, worker.member, UNDECODABLE, 1));
    }

    @Test
    void jobsOfOneKeyRunInTheOrderOfTheirArrivalWhateverTheirIds() {
        ScriptedPeer worker = worker(2, 4);
        LongStream.of(3, 1, 2)
                .forEach(id -> node.apply(
                        new CallCommand.Submit(id, QUEUE, "key", policy(3, false), Bytes.EMPTY, 0, 0, History.NONE)));

        assertThat(runAll(worker)).containsExactly(3L, 1L, 2L);
    }

    @Test
    void anUndecodableJobKeepsItsOnlyAttemptForAWorkerThatStartsLater() {
        ScriptedPeer old = worker(2, 1);
        node.apply(stored(1));
        refuseToDecodeFor(300, old);
        assertThat(node.takeEvents()).containsExactly(new Stalled(QUEUE, Stall.UNDECODABLE));

        ScriptedPeer upgraded = worker(3, 1);
        node.advance(30_000);

        assertThat(upgraded.take()).containsExactly(CallFixtures.call(1, QUEUE));
    }

    @Test
    void aJobThatNoWorkerCanDecodeFailsAfterTenMinutes() {
        ScriptedPeer old = worker(2, 1);
        node.apply(stored(1));

        refuseToDecodeFor(599, old);
        assertThat(node.takeEvents()).noneMatch(Failed.class::isInstance);
        refuseToDecodeFor(35, old);
        assertThat(node.takeEvents()).containsExactly(new Failed(1, Cause.HANDLER_FAILED, old.member, UNDECODABLE, 1));
    }

    @Test
    void cancellingAJobThatWaitsForADecoderLeavesItsAttemptsUnchanged() {
        ScriptedPeer old = worker(2, 1);
        node.apply(stored(1, old));
        refuseToDecodeFor(5, old);
        node.takeEvents();

        node.apply(new CallCommand.Cancel(1));
        node.advance(60_000);

        assertThat(node.takeEvents()).containsExactly(new Failed(1, Cause.CANCELLED, null, Bytes.EMPTY, 1));
        assertThat(jobs(old)).isEmpty();
    }

    @Test
    void jobsThatLostTwoWorkersRunOneAtATimeBesideOtherJobs() {
        node.apply(job(1), job(2));
        for (int member = 2; member <= 3; member++) {
            ScriptedPeer crashing = worker(member, 4);
            assertThat(jobs(crashing)).containsExactly(1L, 2L);
            node.remove(crashing.member);
        }
        ScriptedPeer worker = worker(4, 4);
        node.advance(1_300);
        List<Long> suspects = jobs(worker);
        assertThat(suspects).hasSize(1);

        node.apply(job(3));
        assertThat(jobs(worker)).containsExactly(3L);
        worker.send(reply(suspects.get(0), Status.COMPLETED));
        assertThat(jobs(worker)).containsExactly(3 - suspects.get(0));
    }

    @Test
    void busyWorkersAreReportedOnceWhileJobsAreEquallyLong() {
        ScriptedPeer worker = worker(2, 1);
        node.apply(job(1), job(2), job(3), job(4));

        for (int round = 0; round < 4; round++) {
            long running = jobs(worker).get(0);
            node.advance(300_000);
            worker.send(reply(running, Status.COMPLETED));
        }

        assertThat(stalls()).containsExactly(new Stalled(QUEUE, Stall.WORKERS_BUSY));
    }

    @Test
    void aLongJobIsNoStallIfNoJobWaits() {
        occupiedWorker(2);

        node.advance(600_000);

        assertThat(stalls()).isEmpty();
    }

    @Test
    void aQueueWithoutWorkersIsReportedOnce() {
        node.apply(stored(1));

        node.advance(120_000);

        assertThat(stalls()).containsExactly(new Stalled(QUEUE, Stall.NO_WORKER));
    }

    @Test
    void anOutageIsReportedOnceAlthoughStoredJobsLeaveTheBacklogBetweenAttempts() {
        ScriptedPeer worker = worker(2, 1);

        for (int attempt = 0; attempt < 30; attempt++) {
            submitStored(1);
            failFor(10, worker);
        }

        assertThat(stalls()).containsExactly(new Stalled(QUEUE, Stall.WORKERS_FAILING));
    }

    private ScriptedPeer worker(int member, int concurrency) {
        ScriptedPeer worker = new ScriptedPeer(node, member);
        worker.send(new Offer(QUEUE, concurrency));
        return worker;
    }

    /** Returns a worker whose only slot runs job 1. */
    private ScriptedPeer occupiedWorker(int member) {
        ScriptedPeer worker = worker(member, 1);
        node.apply(job(1));
        assertThat(jobs(worker)).containsExactly(1L);
        return worker;
    }

    private static List<Long> jobs(ScriptedPeer worker) {
        return worker.take().stream()
                .filter(Call.class::isInstance)
                .map(call -> ((Call) call).id())
                .toList();
    }

    private static List<Long> runAll(ScriptedPeer worker) {
        List<Long> order = new ArrayList<>();
        for (List<Long> ids = jobs(worker); !ids.isEmpty(); ids = jobs(worker)) {
            order.addAll(ids);
            ids.forEach(id -> worker.send(reply(id, Status.COMPLETED)));
        }
        return order;
    }

    /** Fails every job within a tick, and returns how many there were. */
    private int failFor(int seconds, ScriptedPeer... workers) {
        int failed = 0;
        for (int millis = 0; millis < seconds * 1_000; millis += CoreDriver.TICK_MILLIS) {
            for (ScriptedPeer worker : workers) {
                List<Long> ids = jobs(worker);
                ids.forEach(id -> worker.send(reply(id, Status.FAILED)));
                failed += ids.size();
            }
            node.advance(CoreDriver.TICK_MILLIS);
        }
        return failed;
    }

    private void refuseToDecodeFor(int seconds, ScriptedPeer worker) {
        for (int second = 0; second < seconds; second++) {
            node.advance(1_000);
            jobs(worker).forEach(id -> worker.send(new Reply(id, Status.UNDECODABLE, 0, UNDECODABLE)));
        }
    }

    private List<CallEvent> stalls() {
        return node.takeEvents().stream().filter(Stalled.class::isInstance).toList();
    }

    private void submitStored(int count) {
        node.apply(LongStream.range(0, count).mapToObj(i -> stored(++lastId)).toArray(CallCommand[]::new));
    }

    private static CallCommand stored(long id, ScriptedPeer... failedOn) {
        return stored(
                id, Stream.of(failedOn).map(worker -> worker.member.origin()).toList());
    }

    private static CallCommand stored(long id, List<Origin> failedOn) {
        History history = new History(failedOn.size(), failedOn.size(), 0, Departures.NONE, failedOn);
        return new CallCommand.Submit(id, QUEUE, null, policy(100, true), Bytes.EMPTY, 0, id, history);
    }

    private static CallCommand bulk(long id, long bulk) {
        return new CallCommand.Submit(id, QUEUE, null, policy(3, false), Bytes.EMPTY, bulk, 0, History.NONE);
    }

    private static JobPolicy policy(int maxAttempts, boolean isStored) {
        return new JobPolicy(maxAttempts, SECOND, SECOND, 60 * SECOND, isStored);
    }
}
