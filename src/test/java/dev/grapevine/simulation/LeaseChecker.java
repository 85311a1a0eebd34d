package dev.grapevine.simulation;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.ScheduledRun;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Checks the promises of leases against what their work observes, from outside the cluster. */
final class LeaseChecker {

    private record Term(Lease lease, BooleanSupplier canRun) {}

    private final Consumer<String> violations;
    private final Map<String, List<Term>> working = new HashMap<>();
    private final Map<String, Lease> latest = new HashMap<>();
    private final Set<String> firsts = new HashSet<>();
    private final NavigableSet<Instant> started = new TreeSet<>();
    private final Set<Instant> reported = new HashSet<>();

    LeaseChecker(Consumer<String> violations) {
        this.violations = violations;
    }

    /**
     * Records the start of some work.
     *
     * @param canRun whether its process is neither paused nor killed, and so must have cancelled it in time
     * @return records its end
     */
    Runnable began(Lease lease, BooleanSupplier canRun) {
        Lease previous = latest.put(lease.name(), lease);
        if (previous != null && previous.isValid()) {
            violations.accept("two valid leases: " + previous + " and " + lease);
        }
        if (previous != null && previous.token() >= lease.token()) {
            violations.accept("the token has not risen: " + previous + " and then " + lease);
        }
        List<Term> terms = working.computeIfAbsent(lease.name(), name -> new ArrayList<>());
        for (Term other : terms) {
            if (other.canRun.getAsBoolean()) {
                violations.accept("the work of " + other.lease + " was not cancelled before " + lease);
            }
        }
        Term term = new Term(lease, canRun);
        terms.add(term);
        return () -> terms.remove(term);
    }

    void answered(String name, boolean isFirst) {
        if (isFirst && !firsts.add(name)) {
            violations.accept("two callers were the first for " + name);
        } else if (!isFirst && !firsts.contains(name)) {
            violations.accept("a caller was not the first for " + name + ", although no other was");
        }
    }

    void ran(Instant planned) {
        if (!started.isEmpty() && !planned.isAfter(started.last())) {
            violations.accept("the run for " + planned + " follows that for " + started.last());
        }
        started.add(planned);
    }

    /** Records a run that a member reported, with the planned times that it skipped. */
    void reported(ScheduledRun run, Duration period) {
        for (long i = run.status() == ScheduledRun.Status.INTERRUPTED ? 0 : 1; i <= run.skipped(); i++) {
            reported.add(run.planned().minus(period.multipliedBy(i)));
        }
    }

    /** Checks that each planned time between the first and the last run was run or reported. */
    void checkSkips(Duration period) {
        for (Instant time = started.first(); time.isBefore(started.last()); time = time.plus(period)) {
            if (!started.contains(time) && !reported.contains(time)) {
                violations.accept("the run for " + time + " was skipped without a report");
            }
        }
    }

    int runs() {
        return started.size();
    }
}
