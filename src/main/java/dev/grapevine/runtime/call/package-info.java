/**
 * Internal: the handles of services and work queues, and the threads on which their callers and handlers run.
 *
 * <p>{@code CallGateway} batches calls and the results of handlers into steps of the core, bypassing {@code Ingress}.
 * {@code StoredQueue} encodes enqueued jobs on the caller's thread, and {@code QueueCapacity} and {@code JobUsage}
 * limit them. {@code JobLoop} runs their core in turns between the node's steps; a node without enqueued jobs takes no
 * turns.
 */
@NullMarked
package dev.grapevine.runtime.call;

import org.jspecify.annotations.NullMarked;
