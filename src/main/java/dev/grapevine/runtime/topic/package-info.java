/**
 * Internal: topic handles, subscriptions and the subscriber backlog.
 *
 * <p>{@code BacklogLog} and {@code Backlog} store each message once, with a cursor per subscriber, and evict at the
 * budget. {@code SubscriberPacer} and {@code StreamBacklog} derive a stream's demand from its subscribers' progress.
 */
@NullMarked
package dev.grapevine.runtime.topic;

import org.jspecify.annotations.NullMarked;
