/**
 * Internal: what the cores know about peers and about each other. {@code PeerTable} holds the peers, and each core
 * reads it through the {@code ClusterView} that its constructor receives. The rules that several cores or features
 * apply to their peers are here too: {@code ReadLease}, {@code IdleBudget} and {@code RepairThrottle}.
 */
@NullMarked
package dev.grapevine.protocol.peer;

import org.jspecify.annotations.NullMarked;
