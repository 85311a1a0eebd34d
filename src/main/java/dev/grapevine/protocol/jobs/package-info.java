/**
 * Internal: the core for enqueued jobs, which are entries of a replicated store. {@link dev.grapevine.protocol.jobs.JobCore}
 * indexes that store, decides which member owns a job, and passes the attempts of its own jobs to the core for calls.
 *
 * <ul>
 *   <li>{@code JobTable} and {@code JobIndex} follow the store, and index all members' jobs.
 *   <li>{@code AttemptScheduler} and {@code FailureRecorder} submit the attempts of this member's jobs, and store their
 *       failures.
 *   <li>{@code JobAdopter} and {@code WorkerTracker} take over the waiting and the running jobs of an owner that is
 *       gone.
 *   <li>{@code JobPolicy}, {@code Departures} and {@code JobLanes}, in {@code protocol.step}, are shared with
 *       {@code send}.
 * </ul>
 */
@NullMarked
package dev.grapevine.protocol.jobs;

import org.jspecify.annotations.NullMarked;
