/**
 * Internal: the handles of services and work queues, and the threads on which their callers and handlers run.
 *
 * <p>{@code CallGateway} batches calls and the results of handlers into steps of the core, bypassing {@code Ingress}.
 * {@code StoredQueue} encodes enqueued jobs on the caller's thread, and {@code QueueCapacity} and {@code JobUsage}
 * limit them. {@code JobLoop} connects their core to its host; a node without enqueued jobs takes no turns.
 * {@code DiskConfirmer} has another member log the jobs of a member whose disk has failed, because a copy in memory does
 * not survive a restart of all members.
 */
@NullMarked
package dev.grapevine.runtime.call;

import org.jspecify.annotations.NullMarked;
