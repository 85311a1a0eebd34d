package dev.grapevine.protocol.jobs;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.Time;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A member, present or not, that owns jobs or has released them. */
final class JobOwner {

    final Origin origin;
    final Map<JobLane.Key, JobLane> lanes = new LinkedHashMap<>();

    /** The serials of the jobs that its loss counts for, by queue. They are chosen once, before the first is adopted. */
    final Map<CallName, Set<Long>> suspects = new LinkedHashMap<>();

    /** The number of its jobs, without dead letters. */
    int jobs;

    /** Since when it has not been a member, or null while it is one. */
    @Nullable Time absentSince;

    /** When its release was last seen to change, in monotonic time; null unless it has left gracefully. */
    @Nullable Long releasedAt;

    /** Whether an adoption of its jobs has been reported. */
    boolean isReported;

    JobOwner(Origin origin) {
        this.origin = origin;
    }

    boolean isGone() {
        return absentSince != null || releasedAt != null;
    }
}
