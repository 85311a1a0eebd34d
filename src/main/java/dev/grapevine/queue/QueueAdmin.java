package dev.grapevine.queue;

import dev.grapevine.membership.Member;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * Lists and repairs the enqueued jobs of a queue without its codec, so the member need not have opened the queue.
 * Thread-safe.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface QueueAdmin {

    /**
     * Lists jobs from this member's replica. It scans the whole queue, but not on the event loop.
     *
     * @param state the state of the jobs
     * @return a snapshot, sorted by {@link JobInfo#time()}, that decodes each job when it is read
     */
    Mono<List<JobInfo>> jobs(JobInfo.State state);

    /**
     * Enqueues a dead letter again.
     *
     * @param id the id of the job
     * @return a {@code Mono}, as for {@link WorkQueue#retry}
     */
    Mono<Boolean> retry(String id);

    /**
     * Ends the delay or the backoff of a job, which keeps its count of attempts. A delayed job with a key follows the
     * jobs of that key that are already due.
     *
     * @param id the id of the job
     * @return a {@code Mono} that emits whether the job was delayed or retrying, and fails as {@link #cancel} does
     */
    Mono<Boolean> runNow(String id);

    /**
     * Deletes a dead letter.
     *
     * @param id the id of the job
     * @return a {@code Mono}, as for {@link WorkQueue#drop}
     */
    Mono<Boolean> drop(String id);

    /**
     * Withdraws a job that is not dead.
     *
     * @param id the id of the job
     * @return a {@code Mono}, as for {@link WorkQueue#cancel}
     */
    Mono<Boolean> cancel(String id);

    /** {@return a {@code Mono} that retries each current dead letter once, oldest first, and emits their number} */
    Mono<Long> retryAll();

    /** {@return a {@code Mono} that deletes the current dead letters, and emits their number} */
    Mono<Long> dropAll();

    /** {@return the members that are known to work on the queue, sorted by member id} */
    List<Member> workers();
}
