package dev.grapevine.swarm;

import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Derives from the faults whether a request or a job can have been sent to an instance that a fault has struck. */
@NullMarked
record Routes(SwarmRun run) {

    /** Callers avoid a silent member after a second, and its pings are up to a second apart. */
    static final long AVOIDANCE = 2_500;

    /** For a call that any of the candidates can serve, and which therefore avoids the silent ones. */
    boolean mayHaveChosenStruck(long began) {
        return run.timeline
                .during(began, run.timeline.now())
                .anyMatch(outage -> outage.kind() != Fault.Kind.FULL_DISK && !isAvoided(outage, began));
    }

    /** For a call that needs a certain member, or all. */
    boolean hasStruck(Predicate<Instance> isCandidate, long began) {
        return run.timeline.instances.stream()
                .filter(other -> other.exitedAt >= began - Timeline.RECOVERY && isCandidate.test(other))
                .anyMatch(other -> !run.timeline.isHealthy(other, Math.min(began, other.leftAt)));
    }

    /** In partial-view mode, a caller has no link on which it could notice the silence of most members. */
    private boolean isAvoided(Outage outage, long began) {
        return !run.hasPartialViews()
                && outage.from() + AVOIDANCE <= began
                && switch (outage.kind()) {
                    case KILL -> true;
                    case PAUSE, PARTITION, REJECT -> began + Workload.PROMPT < outage.to();
                    default -> false;
                };
    }
}
