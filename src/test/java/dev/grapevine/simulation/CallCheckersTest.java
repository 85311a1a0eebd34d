package dev.grapevine.simulation;

import static dev.grapevine.simulation.CallHistory.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.simulation.CallHistory.Call;
import dev.grapevine.simulation.CallHistory.Ending;
import dev.grapevine.simulation.CallHistory.Life;
import dev.grapevine.simulation.CallHistory.Outage;
import dev.grapevine.simulation.CallHistory.Outcome;
import dev.grapevine.simulation.CallHistory.Result;
import dev.grapevine.simulation.CallHistory.Run;
import dev.grapevine.simulation.CallHistory.Shape;
import dev.grapevine.simulation.CallHistory.Task;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Counterexamples for each invariant of {@link RequestChecker} and {@link JobChecker}. Times are in milliseconds. */
class CallCheckersTest {

    private final CallHistory history = new CallHistory();
    private final Life sender = life(0, NEVER);
    private final Life first = life(1, ms(-60_000));
    private final Life second = life(2, ms(-60_000));

    @Test
    void aRequestMustNotRunTwice() {
        Call call = answered(Shape.REQUEST);
        assertAccepted();
        call.runs.add(run(second, 1, 2, Ending.COMPLETED));
        assertFound("ran more than once");
    }

    @Test
    void noResponderMeansThatNoHandlerRan() {
        Call call = ended(Shape.REQUEST, 3, Outcome.NO_RESPONDER);
        cutOff(first, 0, 10);
        assertAccepted();
        call.runs.add(run(first, 1, 2, Ending.COMPLETED));
        assertFound("ran although it reported no responder");
    }

    @Test
    void aRequestMustNotFailBecauseOfAGracefulStop() {
        first.stoppingFrom = ms(1);
        ended(Shape.REQUEST, 3, Outcome.NO_RESPONDER);
        ended(Shape.REQUEST, 3, Outcome.UNKNOWN);
        assertFound("found no responder without cause", "has an unknown outcome without cause");
        first.crashedAt = ms(1);
        second.crashedAt = ms(1);
        assertAccepted();
    }

    @Test
    void aCallMustEndOnceAndByItsDeadlineUnlessItsCallerIsStalled() {
        Call call = ended(Shape.REQUEST, 11_000, Outcome.UNKNOWN);
        call.hangs = true;
        assertFound("ended late");
        history.outages.add(new Outage(ms(9_000), ms(11_000), (one, other) -> one == 0 || other == 0));
        assertAccepted();
        call.results.add(call.results.get(0));
        assertFound("ended twice");
        call.results.clear();
        call.end = NEVER;
        assertFound("never ended");
    }

    @Test
    void aRequestMustStartPromptlyUnlessFramesAreReordered() {
        ended(Shape.REQUEST, 3_002, Outcome.CANCELLED).runs.add(run(first, 3_000, 3_001, Ending.CANCELLED));
        assertFound("started late without cause");
        history.reorderings.add(new Outage(0, ms(10), (one, other) -> true));
        assertAccepted();
    }

    @Test
    void anOutcomeMustBeThatOfTheHandler() {
        answered(Shape.REQUEST).fails = true;
        ended(Shape.REQUEST, 3, Outcome.REMOTE_FAILURE).runs.add(run(first, 1, 2, Ending.COMPLETED));
        assertFound("succeeded falsely", "reported a failure that no handler had");
    }

    @Test
    void aReplyToAnotherCallOrWithAnAlteredByteIsForeign() {
        byte[] reply = CallPayloads.of(7, 2, 100);
        assertThat(CallPayloads.position(reply, 7, 100, 0)).isEqualTo(2);
        assertThat(CallPayloads.position(reply, 8, 100, 0)).isEqualTo(-1);
        reply[50]++;
        answered(Shape.REQUEST).received.set(0, CallPayloads.position(reply, 7, 100, 0));
        assertFound("received foreign or misordered replies");
    }

    @Test
    void aStreamMustBeWholeInOrderAndWithinItsDemand() {
        Call call = answered(Shape.STREAM);
        call.replies = 4;
        call.received.addAll(List.of(2, 1));
        call.excess = 1;
        assertFound("misordered replies", "completed with 3 of 4 replies", "beyond its demand");
    }

    @Test
    void aRequestMustRunOnItsAddresseeOrTheOwnerOfItsKey() {
        answered(Shape.REQUEST).addressee = second;
        answered(Shape.REQUEST).keyOwner = second;
        assertFound("ran on another member", "did not run on the owner of its key");
    }

    @Test
    void aGatherMustHaveOneAnswerOfEachResponder() {
        Call call = answered(Shape.GATHER);
        call.results.add(call.results.get(0));
        call.received.add(0);
        assertFound("left out node 2", "has two answers of one responder");
    }

    @Test
    void aHandlerMustEndWithItsCall() {
        ended(Shape.REQUEST, 3, Outcome.CANCELLED).runs.add(run(first, 1, 12_000, Ending.CANCELLED));
        ended(Shape.STREAM, 3, Outcome.CANCELLED).runs.add(new Run(first, ms(1), 1));
        assertFound("ran on after its end", "ran beyond its timeout", "left its handler running");
    }

    @Test
    void handlersMustNotExceedTheirConcurrency() {
        answered(Shape.REQUEST).concurrency = 0;
        done(null, run(first, 1, 2, Ending.COMPLETED));
        first.concurrency = 0;
        assertFound("exceeded the concurrency of its responder", "exceeded the concurrency of its worker");
    }

    @Test
    void aJobMustEndOnceUnlessItsSenderCrashes() {
        Task job = done(null, run(first, 1, 2, Ending.COMPLETED));
        assertAccepted();
        job.results.add(job.results.get(0));
        job.deadLetters = 1;
        assertFound("ended twice", "was among the dead letters 1 times");
        job.results.clear();
        assertFound("was lost");
        sender.crashedAt = ms(2);
        assertAccepted();
    }

    @Test
    void aJobSucceedsOnlyIfAHandlerCompletedIt() {
        done(null, run(first, 1, 2, Ending.CANCELLED));
        assertFound("succeeded before a handler completed it");
    }

    @Test
    void aDeadLetterNeedsACauseAndMustBeEmitted() {
        Task job = done(null, run(first, 1, 2, Ending.FAILED));
        job.results.set(0, new Result(ms(3), Outcome.REMOTE_FAILURE, null, ""));
        assertFound("was given up without cause", "was among the dead letters 0 times");
        job.nonRetryable = true;
        job.deadLetters = 1;
        assertAccepted();
    }

    @Test
    void aJobIsRepeatedOnlyIfItWasInFlightWhenItsWorkerWasLost() {
        done(null, run(first, 1, 2, Ending.COMPLETED), run(second, 1_000, 1_001, Ending.COMPLETED));
        first.crashedAt = ms(500);
        cutOff(first, 500, 900);
        cutOff(second, 0, 900);
        assertFound("was repeated without cause");
        first.crashedAt = ms(2);
        assertAccepted();
    }

    @Test
    void aJobRunsOncePerAttemptAndAtMostFiveTimes() {
        Run[] runs = new Run[6];
        for (int i = 0; i < runs.length; i++) {
            runs[i] = run(first, i, i, i < 5 ? Ending.FAILED : Ending.COMPLETED);
        }
        done(null, runs);
        runs[1].attempt = 1;
        assertFound("ran twice in one attempt", "ran too often");
    }

    @Test
    void jobsOfAKeyMustStartInOrder() {
        done("key", run(first, 5, 6, Ending.COMPLETED));
        done("key", run(second, 1, 2, Ending.COMPLETED));
        assertFound("overtook", "overlapped");
    }

    @Test
    void jobsOfAKeyOverlapOnlyWithTheRepeatOnAWorkerThatWasCutOff() {
        done("key", run(first, 1, 100, Ending.COMPLETED), run(second, 10, 11, Ending.COMPLETED));
        done("key", run(second, 20, 21, Ending.COMPLETED));
        assertFound("overlapped", "was repeated without cause");
        cutOff(first, 2, 50);
        assertAccepted();
    }

    @Test
    void aWorkerMustNotIdleWhileAJobWaits() {
        done(null, run(first, 0, 5_000, Ending.COMPLETED));
        done(null, run(first, 5_000, 5_001, Ending.COMPLETED));
        assertFound("waited while node 2 idled");
        done(null, run(second, 0, 5_000, Ending.COMPLETED));
        assertAccepted();
    }

    @Test
    void aSenderMustNotStarve() {
        done(null, run(first, 1_000, 1_001, Ending.COMPLETED));
        for (int i = 1; i < 100; i++) {
            Task job = new Task(i, second, null, ms(10L * i));
            job.runs.add(run(first, 10L * i, 10L * i + 10, Ending.COMPLETED));
            job.results.add(new Result(ms(10L * i + 11), Outcome.SUCCESS, null, ""));
            history.jobs.add(job);
        }
        assertFound("starved while 99 jobs of other senders started");
    }

    private void assertAccepted() {
        assertThat(violations()).isEmpty();
    }

    /** Exactly these kinds of violations were found. */
    private void assertFound(String... kinds) {
        List<String> violations = violations();
        assertThat(kinds)
                .allMatch(kind -> violations.stream().anyMatch(found -> found.contains(kind)), "" + violations);
        assertThat(violations).allMatch(found -> List.of(kinds).stream().anyMatch(found::contains));
    }

    private List<String> violations() {
        List<String> violations = new ArrayList<>(RequestChecker.violations(history));
        violations.addAll(JobChecker.violations(history));
        return violations;
    }

    private Life life(int index, long servingFrom) {
        Life life = new Life("node " + index, index);
        life.servingFrom = servingFrom;
        life.concurrency = 1;
        history.lives.add(life);
        return life;
    }

    private void cutOff(Life life, long from, long to) {
        history.outages.add(new Outage(ms(from), ms(to), (one, other) -> (one == life.index) != (other == life.index)));
    }

    private Call ended(Shape shape, long time, Outcome outcome) {
        Call call = new Call(history.calls.size(), sender, shape, 0);
        call.timeout = ms(10_000);
        call.end = ms(time);
        call.results.add(new Result(call.end, outcome, first, ""));
        history.calls.add(call);
        return call;
    }

    private Call answered(Shape shape) {
        Call call = ended(shape, 3, Outcome.SUCCESS);
        call.runs.add(run(first, 1, 2, Ending.COMPLETED));
        call.received.add(0);
        return call;
    }

    /** A job that was sent at time 0, and succeeded after the last of these attempts. */
    private Task done(@Nullable String key, Run... runs) {
        Task job = new Task(history.jobs.size(), sender, key, 0);
        for (Run run : runs) {
            job.runs.add(run);
            run.attempt = job.runs.size();
            run.life.jobRuns.add(run);
        }
        job.results.add(new Result(runs[runs.length - 1].end + ms(1), Outcome.SUCCESS, null, ""));
        history.jobs.add(job);
        return job;
    }

    private static Run run(Life life, long start, long end, Ending ending) {
        Run run = new Run(life, ms(start), 1);
        run.end = ms(end);
        run.ending = ending;
        return run;
    }

    private static long ms(long millis) {
        return millis * 1_000_000;
    }
}
