/**
 * Internal: what the publishing and receiving sides share: streams and their retained messages, neighbours, the
 * topology, Plumtree broadcast trees, digests, rates and limits.
 */
@NullMarked
package dev.grapevine.protocol.topics.stream;

import org.jspecify.annotations.NullMarked;
