package dev.grapevine.simulation;

import static dev.grapevine.simulation.CallHistory.NEVER;
import static dev.grapevine.simulation.CallHistory.TICK;

import dev.grapevine.GrapevineBuilder;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.simulation.CallHistory.Ending;
import dev.grapevine.simulation.CallHistory.Life;
import dev.grapevine.simulation.CallHistory.Outcome;
import dev.grapevine.simulation.CallHistory.Result;
import dev.grapevine.simulation.CallHistory.Run;
import dev.grapevine.simulation.CallHistory.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks the jobs of a finished history against the contract of {@link dev.grapevine.queue.WorkQueue}. */
final class JobChecker {

    private static final long RETRANSMISSION = Duration.ofSeconds(1).toNanos();

    /** How long a worker may have a free slot while a job waits. */
    private static final long MAX_IDLE = Duration.ofSeconds(2).toNanos();

    /** How many jobs of other senders may start on each slot while a waiting sender starts none. */
    private static final int MAX_OVERTAKES = 20;

    private static final QueueOptions<?> OPTIONS = QueueOptions.defaults();

    private final CallHistory history;
    private final List<String> violations = new ArrayList<>();
    private final Map<Life, Occupancy> occupancies = new HashMap<>();

    private JobChecker(CallHistory history) {
        this.history = history;
    }

    static List<String> violations(CallHistory history) {
        JobChecker checker = new JobChecker(history);
        Map<List<Object>, List<Task>> byKey = new HashMap<>();
        for (Task job : history.jobs) {
            List<Task> earlier = job.key == null
                    ? new ArrayList<>()
                    : byKey.computeIfAbsent(List.of(job.sender, job.key), key -> new ArrayList<>());
            checker.checkResult(job);
            checker.checkRuns(job);
            earlier.forEach(predecessor -> checker.checkOrder(predecessor, job));
            checker.checkWait(job, earlier);
            earlier.add(job);
        }
        return checker.violations;
    }

    private void checkResult(Task job) {
        require(job.results.size() <= 1, "ended twice", job);
        if (job.results.isEmpty()) {
            require(job.sender.crashedAt != NEVER, "was lost", job);
            return;
        }
        Result result = job.results.get(0);
        boolean dead = result.outcome() != Outcome.SUCCESS && result.outcome() != Outcome.CANCELLED;
        require(
                job.deadLetters == (dead ? 1 : 0) || job.sender.crashedAt <= result.time() + TICK,
                "was among the dead letters " + job.deadLetters + " times",
                job);
        require(!dead || mayBeGivenUp(job, result.time()), "was given up without cause", job);
        require(
                result.outcome() != Outcome.SUCCESS || completion(job) <= result.time(),
                "succeeded before a handler completed it",
                job);
    }

    private boolean mayBeGivenUp(Task job, long time) {
        long failures =
                job.runs.stream().filter(run -> run.ending == Ending.FAILED).count();
        long crashes = history.lives.stream()
                .filter(life -> life.crashedAt <= time && life.crashedAt >= job.sent - CallHistory.AFTERMATH)
                .count();
        return (job.nonRetryable && failures > 0)
                || failures + crashes >= OPTIONS.maxAttempts()
                || time - job.sender.stoppingFrom >= GrapevineBuilder.DEFAULT_DRAIN_TIMEOUT.toNanos()
                || (history.cutOffFromAny(job.sender, job.sent, time)
                        && time - job.sent
                                >= OPTIONS.minBackoff().toNanos() * ((1 << (OPTIONS.maxAttempts() - 1)) - 1));
    }

    private static long completion(Task job) {
        return job.runs.stream()
                .filter(run -> run.ending == Ending.COMPLETED)
                .mapToLong(run -> run.end)
                .min()
                .orElse(NEVER);
    }

    private void checkRuns(Task job) {
        long attempts = job.runs.stream().map(run -> run.attempt).distinct().count();
        require(attempts == job.runs.size(), "ran twice in one attempt", job);
        require(job.runs.size() <= OPTIONS.maxAttempts(), "ran too often", job);
        int last = job.runs.stream().mapToInt(run -> run.attempt).max().orElse(0);
        for (Run run : job.runs) {
            require(run.end != NEVER, "left its handler running", job);
            require(run.concurrent <= run.life.concurrency, "exceeded the concurrency of its worker", job);
            boolean retryable = run.ending == Ending.FAILED && !job.nonRetryable;
            require(run.attempt == last || retryable || wasLost(job, run), "was repeated without cause", job);
        }
    }

    /** Whether the worker crashed or was cut off before the sender could learn how the run ended. */
    private boolean wasLost(Task job, Run run) {
        return run.life.crashedAt - TICK <= run.end || wasCutOff(job, run);
    }

    private boolean wasCutOff(Task job, Run run) {
        // A reordered reply waits for its retransmission, which a fault that begins later can still prevent.
        boolean mayBeReordered = history.reorderings.stream()
                .anyMatch(period -> period.from() <= run.end + TICK && period.to() >= run.start);
        long repliedBy = run.end + TICK + (mayBeReordered ? RETRANSMISSION : 0);
        return run.life != job.sender && history.cutOff(job.sender, run.life, run.start, repliedBy);
    }

    private void checkOrder(Task earlier, Task job) {
        if (job.runs.isEmpty()) {
            return;
        }
        long start = job.runs.get(0).start;
        require(release(earlier) <= start, "overtook " + earlier, job);
        for (Run run : earlier.runs) {
            require(run.end <= start || wasCutOff(earlier, run), "overlapped " + earlier, job);
        }
    }

    /** The earliest time at which a job can have freed its key. */
    private static long release(Task job) {
        long ended = job.results.stream().mapToLong(Result::time).min().orElse(NEVER);
        return Math.min(completion(job), ended);
    }

    private void checkWait(Task job, List<Task> earlier) {
        long from = job.sent;
        for (Task predecessor : earlier) {
            from = Math.max(from, release(predecessor));
            for (Run run : predecessor.runs) {
                from = Math.max(from, run.life.crashedAt - TICK <= run.end ? NEVER : run.end);
            }
        }
        long to = Math.min(job.runs.isEmpty() ? release(job) : job.runs.get(0).start, job.sender.crashedAt);
        boolean firstAttemptLost = !job.runs.isEmpty() && job.runs.get(0).attempt > 1;
        if (to == NEVER || to - from <= TICK || firstAttemptLost || history.cutOffFromAny(job.sender, from, to)) {
            return;
        }
        for (Life worker : history.lives) {
            long idle = longestIdle(worker, Math.max(from, worker.servingFrom), Math.min(to, worker.exit()));
            require(idle <= MAX_IDLE, "waited while " + worker + " idled for " + CallHistory.time(idle), job);
        }
        checkStarvation(job, from, to);
    }

    /** The longest part of a period in which a worker had a free slot. */
    private long longestIdle(Life worker, long from, long to) {
        if (to - from <= MAX_IDLE) {
            return 0;
        }
        long longest = 0;
        long since = from;
        Occupancy occupancy = occupancies.computeIfAbsent(worker, Occupancy::new);
        for (long time = from; time < to; time += TICK) {
            since = occupancy.isFull(time) ? time : since;
            longest = Math.max(longest, time - since);
        }
        return longest;
    }

    private void checkStarvation(Task job, long from, long to) {
        long others = 0;
        for (Task other : history.jobs) {
            for (Run run : other.runs) {
                if (run.start > from && run.start < to) {
                    if (other.sender == job.sender) {
                        return;
                    }
                    others++;
                }
            }
        }
        long slots = history.lives.stream()
                .filter(life -> life.servingFrom < to && life.exit() > from)
                .mapToLong(life -> life.concurrency)
                .sum();
        require(others <= MAX_OVERTAKES * slots, "starved while " + others + " jobs of other senders started", job);
    }

    private void require(boolean holds, String otherwise, Task job) {
        if (!holds) {
            violations.add("A job " + otherwise + ": " + job);
        }
    }

    /** The runs of a worker as sorted times, because a flood asks for its slots millions of times. */
    private static final class Occupancy {

        private final int slots;
        private final long[] starts;
        private final long[] ends;

        /** The starts that took the last slot. */
        private final long[] fills;

        Occupancy(Life worker) {
            this.slots = worker.concurrency;
            this.starts =
                    worker.jobRuns.stream().mapToLong(run -> run.start).sorted().toArray();
            this.ends =
                    worker.jobRuns.stream().mapToLong(run -> run.end).sorted().toArray();
            this.fills = worker.jobRuns.stream()
                    .filter(run -> run.concurrent >= slots)
                    .mapToLong(run -> run.start)
                    .sorted()
                    .toArray();
        }

        /** Whether all slots are taken at a time, or were in the tick before it. */
        boolean isFull(long time) {
            return countUpTo(fills, time) > countUpTo(fills, time - TICK)
                    || countUpTo(starts, time) - countUpTo(ends, time) >= slots;
        }

        private static int countUpTo(long[] sorted, long time) {
            int low = 0;
            int high = sorted.length;
            while (low < high) {
                int middle = (low + high) >>> 1;
                if (sorted[middle] <= time) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low;
        }
    }
}
