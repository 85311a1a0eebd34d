/**
 * Internal: the publishing side of topics. Numbers, retains and sends this member's messages, tracks where each stream
 * starts for each peer, and serves retransmissions.
 */
@NullMarked
package dev.grapevine.protocol.topics.outbound;

import org.jspecify.annotations.NullMarked;
