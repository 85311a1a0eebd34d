package dev.grapevine.simulation;

import static dev.grapevine.simulation.CallHistory.NEVER;
import static dev.grapevine.simulation.CallHistory.TICK;

import dev.grapevine.simulation.CallHistory.Call;
import dev.grapevine.simulation.CallHistory.Ending;
import dev.grapevine.simulation.CallHistory.Life;
import dev.grapevine.simulation.CallHistory.Outcome;
import dev.grapevine.simulation.CallHistory.Result;
import dev.grapevine.simulation.CallHistory.Run;
import dev.grapevine.simulation.CallHistory.Shape;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Checks the requests of a finished history against the contract of {@link dev.grapevine.request.Service}. */
final class RequestChecker {

    /** How long members may disagree about the responders after one has come or gone. */
    private static final long PROPAGATION = Duration.ofSeconds(2).toNanos();

    private final CallHistory history;
    private final List<String> violations = new ArrayList<>();

    private RequestChecker(CallHistory history) {
        this.history = history;
    }

    static List<String> violations(CallHistory history) {
        RequestChecker checker = new RequestChecker(history);
        for (Call call : history.calls) {
            checker.checkEnd(call);
            checker.checkReplies(call);
            checker.checkDestination(call);
            call.runs.forEach(run -> checker.checkRun(call, run));
            call.results.forEach(result -> checker.checkResult(call, result));
        }
        return checker.violations;
    }

    private void checkEnd(Call call) {
        if (call.caller.crashedAt != NEVER && call.end == NEVER) {
            return;
        }
        require(call.end != NEVER, "never ended", call);
        require(call.end == NEVER || call.end <= latest(call.caller, call.start, call), "ended late", call);
        if (call.shape == Shape.GATHER) {
            long answered =
                    call.results.stream().map(Result::responder).distinct().count();
            require(answered == call.results.size(), "has two answers of one responder", call);
        } else {
            require(call.results.size() <= 1, "ended twice", call);
        }
    }

    /** When a member must have noticed the end of a timeout that started at the given time. */
    private long latest(Life life, long start, Call call) {
        return call.timeout == NEVER
                ? NEVER
                : history.awake(life, history.awake(life, start) + call.timeout + TICK) + TICK;
    }

    private void checkReplies(Call call) {
        require(call.excess <= 0, "has replies beyond its demand", call);
        boolean inOrder = IntStream.range(0, call.received.size())
                .allMatch(i -> call.received.get(i) == (call.shape == Shape.GATHER ? 0 : i));
        require(inOrder, "received foreign or misordered replies " + call.received, call);
        long successes = call.results.stream()
                .filter(result -> result.outcome() == Outcome.SUCCESS)
                .count();
        require(
                successes == 0 || call.received.size() == successes * call.replies,
                "completed with " + call.received.size() + " of " + call.replies + " replies",
                call);
    }

    private void checkDestination(Call call) {
        if (call.shape == Shape.GATHER && call.end != NEVER) {
            for (Life life : history.lives) {
                boolean answered = call.results.stream().anyMatch(result -> isOf(life, result));
                require(answered || !isAvailable(life, call), "left out " + life, call);
            }
        }
        for (Run run : call.runs) {
            require(call.addressee == null || call.addressee.index == run.life.index, "ran on another member", call);
            require(
                    call.keyOwner == null || call.keyOwner == run.life || !isSteady(call, run.start),
                    "did not run on the owner of its key",
                    call);
        }
    }

    private boolean isAvailable(Life life, Call call) {
        return life.servesThroughout(call.start, call.end + TICK)
                && !history.cutOff(call.caller, life, call.start, call.end);
    }

    private boolean isSteady(Call call, long until) {
        long from = call.start - PROPAGATION;
        return !history.cutOffFromAny(call.caller, from, until)
                && history.lives.stream()
                        .allMatch(life -> life.exit() < from - CallHistory.AFTERMATH
                                || life.servingFrom > until + PROPAGATION
                                || life.servesThroughout(from, until));
    }

    private void checkRun(Call call, Run run) {
        long runs = call.runs.stream()
                .filter(other -> call.shape != Shape.GATHER || other.life == run.life)
                .count();
        require(runs == 1, "ran more than once", call);
        require(run.concurrent <= call.concurrency, "exceeded the concurrency of its responder", call);
        require(run.end != NEVER, "left its handler running", call);
        require(run.end == NEVER || run.end <= latest(run.life, run.start, call), "ran beyond its timeout", call);
        if (run.end != NEVER && call.end != NEVER && run.end - TICK > call.end) {
            boolean delayed =
                    history.cutOff(call.caller, run.life, call.start, run.end) || wasReordered(call.start, run.end);
            require(delayed, "ran on after its end", call);
        }
        if (run.start - PROPAGATION > Math.max(call.start, run.life.servingFrom)) {
            boolean delayed =
                    history.cutOffFromAny(call.caller, call.start, run.start) || wasReordered(call.start, run.start);
            // A dial that a crash interrupts ends only at the handshake timeout.
            boolean crashed = history.lives.stream()
                    .anyMatch(life -> life.index == run.life.index
                            && life.crashedAt <= run.start
                            && life.crashedAt >= call.start - CallHistory.AFTERMATH);
            require(delayed || crashed, "started late without cause", call);
        }
    }

    private boolean wasReordered(long from, long to) {
        return history.reorderings.stream()
                .anyMatch(period -> period.from() <= to && period.to() >= from - PROPAGATION);
    }

    private void checkResult(Call call, Result result) {
        List<Run> runs = call.runs.stream()
                .filter(run -> call.shape != Shape.GATHER || isOf(run.life, result))
                .toList();
        switch (result.outcome()) {
            case SUCCESS -> require(!runs.isEmpty() && !call.fails && !call.hangs, "succeeded falsely", call);
            case REMOTE_FAILURE ->
                require(
                        runs.stream().anyMatch(run -> run.ending == Ending.FAILED && isOf(run.life, result)),
                        "reported a failure that no handler had",
                        call);
            case NO_RESPONDER -> {
                require(runs.isEmpty(), "ran although it reported no responder", call);
                require(lacksResponder(call, result), "found no responder without cause", call);
            }
            case UNKNOWN -> require(lostResponder(call, result), "has an unknown outcome without cause", call);
            case CANCELLED -> {}
        }
    }

    /** A call that is addressed to a member may reach it after a restart. */
    private static boolean isOf(Life life, Result result) {
        return result.responder() != null && result.responder().index == life.index;
    }

    private boolean lacksResponder(Call call, Result result) {
        Life only = call.shape == Shape.GATHER ? result.responder() : call.addressee;
        if (only != null) {
            return !isAvailable(only, call);
        }
        return history.cutOffFromAny(call.caller, call.start, result.time())
                || history.lives.stream().noneMatch(life -> isAvailable(life, call));
    }

    private boolean lostResponder(Call call, Result result) {
        Life responder = result.responder();
        return (call.hangs && result.time() - call.start >= call.timeout)
                || (responder != null && responder.crashedAt <= result.time())
                || (responder != null && history.cutOff(call.caller, responder, call.start, result.time()));
    }

    private void require(boolean holds, String otherwise, Call call) {
        if (!holds) {
            violations.add("A call " + otherwise + ": " + call);
        }
    }
}
