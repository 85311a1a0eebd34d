package dev.grapevine.simulation;

import dev.grapevine.membership.Origin;
import dev.grapevine.queue.DeadJob;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Accounts for every job of a simulation, from outside the cluster. */
final class EnqueueLedger {

    /** Stands for the id of a job of {@code send}, which its sender does not learn. */
    static final String SENT = "sent";

    enum Kind {
        PLAIN,
        DELAYED,
        /** Delayed, and cancelled once it is accepted. */
        CANCELLED,
        ORDERED,
        DELAYED_ORDERED,
        /** Cancelled once it is accepted, when it may be running. */
        CANCELLED_ORDERED,
        /** Enqueued under one id by two members. */
        DUPLICATED,
        /** Fails in its first two attempts. */
        FLAKY,
        /** Fails in all of its three attempts, until the bug is fixed. */
        BROKEN
    }

    static final class Entry {
        final int number;
        final Kind kind;
        final Duration notBefore;

        @Nullable String id;

        boolean isCancelled;
        int completions;

        /** The sender, if it was alone when it accepted the job and no other member is known to have had it since. */
        @Nullable Origin onlyCopy;

        boolean mayBeLost;

        private Entry(int number, Kind kind, Duration notBefore) {
            this.number = number;
            this.kind = kind;
            this.notBefore = notBefore;
        }

        boolean hasKey() {
            return kind == Kind.ORDERED || kind == Kind.DELAYED_ORDERED || kind == Kind.CANCELLED_ORDERED;
        }

        boolean isToBeCancelled() {
            return kind == Kind.CANCELLED || kind == Kind.CANCELLED_ORDERED;
        }

        @Override
        public String toString() {
            return kind + " job " + number;
        }
    }

    private final List<Entry> entries = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private final boolean isGraceful;

    /** For an ordered job, the last one that had been accepted when it was enqueued. */
    private final Map<Entry, Entry> predecessors = new HashMap<>();

    private @Nullable Entry lastOrdered;
    private int runningOrdered;

    /** Without faults, the ledger also checks that no job is repeated, and the order. */
    EnqueueLedger(boolean isGraceful) {
        this.isGraceful = isGraceful;
    }

    Entry add(Kind kind, Duration notBefore) {
        Entry entry = new Entry(entries.size(), kind, notBefore);
        entries.add(entry);
        if (kind == Kind.ORDERED && lastOrdered != null) {
            predecessors.put(entry, lastOrdered);
        }
        return entry;
    }

    void accepted(Entry entry, String id, @Nullable Origin onlyCopy) {
        entry.id = id;
        entry.onlyCopy = onlyCopy;
        lastOrdered = entry.kind == Kind.ORDERED ? entry : lastOrdered;
    }

    Entry started(String value, String id, Duration now) {
        Entry entry = entries.get(Integer.parseInt(value));
        check(entry.id == null || entry.id.equals(SENT) || entry.id.equals(id), entry + " ran under the id " + id);
        check(now.compareTo(entry.notBefore) >= 0, entry + " ran at " + now + ", before " + entry.notBefore);
        if (isGraceful) {
            Entry predecessor = predecessors.get(entry);
            check(!entry.isCancelled, entry + " ran after it was cancelled");
            check(entry.completions == 0, entry + " was repeated");
            check(predecessor == null || predecessor.completions > 0, entry + " overtook " + predecessor);
            check(!entry.hasKey() || runningOrdered++ == 0, entry + " overlapped another of its key");
        }
        return entry;
    }

    void completed(Entry entry) {
        check(!isGraceful || entry.completions == 0, entry + " was done twice");
        entry.completions++;
        runningOrdered -= entry.hasKey() ? 1 : 0;
    }

    /** A member without storage has ended, and with it the jobs that it accepted alone. */
    void ended(Origin member) {
        entries.forEach(entry -> entry.mayBeLost |= member.equals(entry.onlyCopy));
    }

    void converged() {
        entries.forEach(entry -> entry.onlyCopy = null);
    }

    /** Checks that each accepted job is done, or is a dead letter for a reason. */
    void account(List<DeadJob<String>> dead) {
        Map<Integer, DeadJob<String>> letters =
                dead.stream().collect(Collectors.toMap(job -> Integer.valueOf(job.value()), job -> job));
        for (Entry entry : entries) {
            DeadJob<String> letter = letters.get(entry.number);
            if (letter == null) {
                boolean isExempt = entry.id == null || entry.isToBeCancelled() || entry.mayBeLost;
                check(entry.completions > 0 || isExempt, entry + " was accepted and is lost");
            } else if (isGraceful || !letter.error().contains("were lost")) {
                check(entry.kind == Kind.BROKEN, entry + " was given up: " + letter);
                check(letter.attempts() >= 3 && letter.error().contains("bug"), entry + " has the letter " + letter);
            }
        }
    }

    long accepted() {
        return entries.stream().filter(entry -> entry.id != null).count();
    }

    int size() {
        return entries.size();
    }

    void check(boolean holds, String violation) {
        if (!holds) {
            violations.add(violation);
        }
    }

    List<String> violations() {
        return violations;
    }
}
