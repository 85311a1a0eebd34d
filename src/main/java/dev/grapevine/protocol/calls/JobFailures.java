package dev.grapevine.protocol.calls;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Where a job has failed, which decides where it may run next. Members that no longer work on the queue are dropped
 * with each failure, which bounds the sets.
 *
 * @param failedOn the workers on which an attempt failed
 * @param undecodableOn the workers that could not decode the job
 * @param hasLostWorker whether the job may be what crashed a worker
 * @param isSuspect whether it is therefore kept apart from others like it
 */
record JobFailures(Set<Origin> failedOn, Set<Origin> undecodableOn, boolean hasLostWorker, boolean isSuspect) {

    static final JobFailures NONE = new JobFailures(Set.of(), Set.of(), false, false);

    static JobFailures of(List<Origin> failedOn, boolean hasLostWorker) {
        return failedOn.isEmpty() && !hasLostWorker
                ? NONE
                : new JobFailures(new TreeSet<>(failedOn), Set.of(), hasLostWorker, false);
    }

    JobFailures failed(Origin worker, List<Member> workers, boolean hasLostWorker, boolean isSuspect) {
        return new JobFailures(with(failedOn, worker, workers), undecodableOn, hasLostWorker, isSuspect);
    }

    JobFailures undecodable(Origin worker, List<Member> workers) {
        return new JobFailures(failedOn, with(undecodableOn, worker, workers), hasLostWorker, isSuspect);
    }

    boolean isUndecodableOnAll(List<Member> workers) {
        return workers.stream().allMatch(worker -> undecodableOn.contains(worker.origin()));
    }

    private static Set<Origin> with(Set<Origin> origins, Origin added, List<Member> workers) {
        Set<Origin> result = new TreeSet<>();
        workers.stream().map(Member::origin).filter(origins::contains).forEach(result::add);
        result.add(added);
        return result;
    }
}
