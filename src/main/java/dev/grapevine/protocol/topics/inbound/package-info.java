/**
 * Internal: the receiving side of topics. Reorders and deduplicates messages, requests missing ones, fetches large ones
 * in chunks, reports gaps and, in partial-view mode, forwards.
 */
@NullMarked
package dev.grapevine.protocol.topics.inbound;

import org.jspecify.annotations.NullMarked;
