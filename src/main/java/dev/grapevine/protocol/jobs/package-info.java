/**
 * Internal: the core for enqueued jobs, which are entries of a replicated store. {@link dev.grapevine.protocol.jobs.JobCore}
 * indexes that store, decides which member owns a job, and passes the attempts of its own jobs to the core for calls.
 */
@NullMarked
package dev.grapevine.protocol.jobs;

import org.jspecify.annotations.NullMarked;
