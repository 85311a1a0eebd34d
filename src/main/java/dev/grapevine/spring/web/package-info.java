/** Topics and maps as server-sent events that a browser can resume on any instance. See {@code docs/spring/browser-streams.md}. */
@NullMarked
package dev.grapevine.spring.web;

import org.jspecify.annotations.NullMarked;

// This package uses only Grapevine's public API. All clients of a topic share one subscription, so a reconnect storm
// causes no traffic in the cluster.
// - FeedRegistry and TopicFeed keep one Topic.replay subscription per topic, follow the membership, and enforce the
//   memory budget.
// - FeedHandover copies the buffer of a peer before a new instance subscribes. For 90 s it also fetches what members
//   that had just left still publish, and repairs the gaps that their departure causes.
// - ReplayBuffer, KeyIndex and KeyLog hold the recent messages in order of arrival, their positions by key, and the
//   state of each publisher. They are pure.
// - Cursor encodes a client's position. ReplayReader decides what the client is owed and when it is reset. Both are
//   pure.
// - TopicClient emits within the client's demand, on one of the grapevine-streams threads. It has no queue.
