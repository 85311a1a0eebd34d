package dev.grapevine.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** What the callers, senders and handlers of a simulation observed, and the faults. Times are virtual nanoseconds. */
final class CallHistory {

    static final long NEVER = Long.MAX_VALUE;

    /** Covers a timer's granularity and a few network hops. */
    static final long TICK = Duration.ofMillis(150).toNanos();

    /** How long a fault has effects after its end: suspicions run out, and links are dialled with a backoff. */
    static final long AFTERMATH = Duration.ofSeconds(15).toNanos();

    final List<Life> lives = new ArrayList<>();
    final List<Outage> outages = new ArrayList<>();

    /** The periods in which frames were reordered, which can delay a message until it is retransmitted. */
    final List<Outage> reorderings = new ArrayList<>();

    final List<Call> calls = new ArrayList<>();
    final List<Task> jobs = new ArrayList<>();

    /** Whether a fault affected the path between two members at some time in the period. */
    boolean cutOff(Life one, Life other, long from, long to) {
        return outages.stream()
                .anyMatch(outage -> outage.from <= to
                        && outage.to >= from - AFTERMATH
                        && outage.between.test(one.index, other.index));
    }

    /** Whether a fault affected the path from a member to any responder or worker at some time in the period. */
    boolean cutOffFromAny(Life life, long from, long to) {
        return lives.stream().anyMatch(other -> other.servingFrom != NEVER && cutOff(life, other, from, to));
    }

    /** The first time at or after the given one at which the member's process is not stalled. */
    long awake(Life life, long time) {
        long awake = time;
        for (Outage outage : outages) {
            if (outage.between.test(life.index, life.index) && outage.from <= awake && outage.to > awake) {
                awake = outage.to;
            }
        }
        return awake;
    }

    static String time(long nanos) {
        return nanos == NEVER ? "never" : nanos / 1_000_000 + " ms";
    }

    /** A fault on the paths between members, by index. Only a stall affects the path from a member to itself. */
    record Outage(long from, long to, BiPredicate<Integer, Integer> between) {}

    /** A member from its start until it has stopped or crashed. */
    static final class Life {
        final String name;
        final int index;
        final List<Run> jobRuns = new ArrayList<>();
        int concurrency;
        long servingFrom = NEVER;
        long stoppingFrom = NEVER;
        long crashedAt = NEVER;

        Life(String name, int index) {
            this.name = name;
            this.index = index;
        }

        long exit() {
            return Math.min(stoppingFrom, crashedAt);
        }

        boolean servesThroughout(long from, long to) {
            return servingFrom <= from && exit() > to;
        }

        @Override
        public String toString() {
            return name;
        }
    }

    enum Ending {
        COMPLETED,
        FAILED,
        CANCELLED,
        KILLED
    }

    /** One invocation of a handler. */
    static final class Run {
        final Life life;
        final long start;

        /** The invocations of this handler that were in progress at the start, including this one. */
        final int concurrent;

        int attempt;
        long end = NEVER;

        @Nullable Ending ending;

        Run(Life life, long start, int concurrent) {
            this.life = life;
            this.start = start;
            this.concurrent = concurrent;
        }

        @Override
        public String toString() {
            return life + " from " + time(start) + " to " + time(end) + " " + ending;
        }
    }

    enum Outcome {
        SUCCESS,
        NO_RESPONDER,
        REMOTE_FAILURE,
        UNKNOWN,
        CANCELLED
    }

    /** How a request or job ended. The responder is known for a failed handler and for each answer of a gather. */
    record Result(long time, Outcome outcome, @Nullable Life responder, String detail) {
        @Override
        public String toString() {
            return outcome + " at " + CallHistory.time(time) + " " + detail;
        }
    }

    enum Shape {
        REQUEST,
        STREAM,
        GATHER
    }

    /** A request, a stream or a scatter-gather request. */
    static final class Call {
        final int id;
        final Life caller;
        final Shape shape;
        final long start;
        final List<Run> runs = new ArrayList<>();
        final List<Result> results = new ArrayList<>();

        /** The position of each received reply among those that the handler emits, or -1 for a foreign one. */
        final List<Integer> received = new ArrayList<>();

        long timeout = NEVER;
        int concurrency = Integer.MAX_VALUE;
        int replies = 1;
        boolean fails;
        boolean hangs;

        @Nullable Life addressee;

        @Nullable Life keyOwner;

        long demand;

        /** The most by which the replies that were emitted or received ever exceeded the demand. */
        long excess;

        long end = NEVER;

        Call(int id, Life caller, Shape shape, long start) {
            this.id = id;
            this.caller = caller;
            this.shape = shape;
            this.start = start;
        }

        @Override
        public String toString() {
            return shape + " " + id + " of " + caller + " at " + time(start) + " (timeout " + time(timeout)
                    + (addressee == null ? "" : ", to " + addressee) + (keyOwner == null ? "" : ", key of " + keyOwner)
                    + ", runs " + runs + ", results " + results + ")";
        }
    }

    /** A job. */
    static final class Task {
        final int id;
        final Life sender;
        final @Nullable String key;
        final long sent;
        final List<Run> runs = new ArrayList<>();
        final List<Result> results = new ArrayList<>();

        /** How often the stream of dead letters emitted it. */
        int deadLetters;

        boolean nonRetryable;

        Task(int id, Life sender, @Nullable String key, long sent) {
            this.id = id;
            this.sender = sender;
            this.key = key;
            this.sent = sent;
        }

        @Override
        public String toString() {
            return "job " + id + " of " + sender + " at " + time(sent) + " (key " + key + ", runs " + runs
                    + ", results " + results + ")";
        }
    }
}
