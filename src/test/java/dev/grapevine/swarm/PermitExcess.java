package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.upTo;

import dev.grapevine.swarm.Audit.Waiver;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Derives from the faults how often the manual's tables allow one permit to be granted. */
@NullMarked
final class PermitExcess {

    record Grant(Instance caller, long began, long at) {}

    /** A period in which a host's copies may be out of reach, or not yet restored. */
    private record Downtime(int host, long from, long to) {}

    /** The interval of the copies, and a round trip. */
    private static final long LAG = 40;

    /** The time in which the others notice a silent end, and restore the second copies. */
    private static final long DETECTION = 12_000;

    private final SwarmRun run;
    private final Timeline timeline;

    PermitExcess(SwarmRun run) {
        this.run = run;
        timeline = run.timeline;
    }

    /** Returns the excuses for the grants of one permit. Each adds to the allowance of those before it. */
    Waiver[] waivers(List<Grant> grants) {
        return new Waiver[] {
            upTo("the grants that a failed member had not copied", () -> copied(grants) <= 1),
            upTo("once for each other side or slow instance", () -> isNeeded(copied(grants) - 1, sides(grants))),
            upTo(
                    "once for each instance if both copies failed",
                    () -> isNeeded(copied(grants) - 1 - sides(grants), losses(grants)))
        };
    }

    private static boolean isNeeded(long repeats, long allowance) {
        return 0 < repeats && repeats <= allowance;
    }

    /** The reply of a paused owner can still be on its way, so the failure may precede the end of the call. */
    private long copied(List<Grant> grants) {
        return grants.stream()
                .filter(grant -> timeline.during(grant.began, grant.at + LAG)
                        .noneMatch(outage -> outage.kind() != Fault.Kind.FULL_DISK && grant.began <= outage.from()))
                .count();
    }

    private long sides(List<Grant> grants) {
        return timeline.during(since(grants), timeline.now())
                        .filter(outage -> grants.stream().anyMatch(grant -> isSplit(outage, grant)))
                        .mapToLong(outage -> victims(outage).count() * (1 + changes(outage)))
                        .sum()
                + grants.stream().filter(this::wasDecidedAlone).count();
    }

    /** Returns whether a fault can have let a second member decide a call. A cut does so only on its smaller side. */
    private boolean isSplit(Outage outage, Grant grant) {
        return outage.overlaps(grant.began, grant.at)
                && switch (outage.kind()) {
                    case KILL, FULL_DISK -> false;
                    case PAUSE -> run.hasPartialViews();
                    case PARTITION, REJECT ->
                        outage.victims().test(grant.caller.host) || outage.to() <= grant.at || run.hasPartialViews();
                    default -> true;
                };
    }

    /** A change of members makes a slow instance hand over its copy, after which it can start a full bucket again. */
    private long changes(Outage outage) {
        return timeline.instances.stream()
                .flatMap(instance -> Stream.of(instance.readyAt, instance.leftAt))
                .filter(at -> outage.overlaps(at, at + Workload.PROMPT))
                .count();
    }

    private boolean wasDecidedAlone(Grant grant) {
        return !grant.caller.makesCalls || hadMissedStart(grant) || wasRejoining(grant) || wasNew(grant);
    }

    /** Until it has met the new instance, a member that wakes may decide that one's keys too. */
    private boolean hadMissedStart(Grant grant) {
        return grant.caller.pauses.entrySet().stream()
                .filter(pause -> pause.getValue() <= grant.at && grant.began < pause.getValue() + 1_000)
                .anyMatch(pause -> timeline.instances.stream()
                        .anyMatch(other -> pause.getKey() < other.readyAt && other.readyAt <= pause.getValue()));
    }

    /** A member that was declared dead in a long pause may need more than a second to link to a peer again. */
    private static boolean wasRejoining(Grant grant) {
        return grant.at - grant.began >= 1_000
                && grant.caller.pauses.entrySet().stream()
                        .anyMatch(pause -> pause.getValue() - pause.getKey() > 5_000
                                && Math.abs(grant.began - pause.getValue()) < Workload.PROMPT);
    }

    /** In partial-view mode, a member learns of the limiters beyond its neighbours by gossip. */
    private boolean wasNew(Grant grant) {
        return run.hasPartialViews()
                && timeline.instances.stream()
                        .anyMatch(other -> other.readyAt <= grant.at && grant.at - other.readyAt < 200);
    }

    /** Counts the downtimes that overlap another host's, and the stops that no healthy instance outlasted. */
    private long losses(List<Grant> grants) {
        long since = since(grants);
        List<Downtime> downtimes = downtimes(since);
        long overlaps = downtimes.stream()
                .filter(one -> downtimes.stream()
                        .anyMatch(other -> one.host != other.host && other.from <= one.from && one.from <= other.to))
                .count();
        long lastStops = timeline.instances.stream()
                .filter(gone -> gone.leftAt <= timeline.now() && gone.exitedAt >= since)
                .filter(gone -> !hasSuccessor(gone, downtimes))
                .count();
        return (overlaps + lastStops) * run.plan.members();
    }

    private List<Downtime> downtimes(long since) {
        List<Downtime> downtimes = new ArrayList<>();
        timeline.during(since, timeline.now()).forEach(outage -> {
            long end = outage.to()
                    + switch (outage.kind()) {
                        case KILL -> DETECTION;
                        case PAUSE -> Workload.PROMPT;
                        default -> outage.recovery();
                    };
            if (end >= since && outage.kind() != Fault.Kind.FULL_DISK) {
                victims(outage).forEach(host -> downtimes.add(new Downtime(host, outage.from(), end)));
            }
        });
        return downtimes;
    }

    private boolean hasSuccessor(Instance gone, List<Downtime> downtimes) {
        long end = Math.min(gone.exitedAt, timeline.now());
        return timeline.instances.stream()
                .filter(other -> other.served(gone.leftAt - (gone.wasKilled ? Workload.PROMPT : 0), end))
                .anyMatch(other -> downtimes.stream()
                        .noneMatch(down -> (down.host == other.host || (down.host == gone.host && down.from < end))
                                && down.from <= end
                                && gone.leftAt <= down.to));
    }

    private IntStream victims(Outage outage) {
        return IntStream.rangeClosed(0, run.plan.members()).filter(outage.victims());
    }

    private static long since(List<Grant> grants) {
        return grants.stream().mapToLong(Grant::began).min().orElseThrow();
    }

    int faultsMet(Grant grant) {
        return (int) timeline.during(grant.began, grant.at)
                .filter(outage -> outage.kind() != Fault.Kind.FULL_DISK)
                .count();
    }

    /** A reset beats the older copies that it meets, unless it is lost first, or a delayed call counts again after it. */
    boolean mayMissReset(Grant reset, Grant read) {
        return wasDecidedAlone(read)
                || timeline.during(reset.began, reset.at)
                        .anyMatch(outage -> outage.separates() && outage.to() >= reset.began)
                || (faultsMet(reset) > 0
                        && (faultsMet(read) > 0
                                || timeline.instances.stream()
                                        .anyMatch(gone -> reset.began <= gone.exitedAt && gone.leftAt <= read.at)));
    }

    boolean maySeeOtherCopy(Grant write, Grant read) {
        List<Grant> both = List.of(write, read);
        return copied(both) < 2 || sides(both) + losses(both) > 0;
    }
}
