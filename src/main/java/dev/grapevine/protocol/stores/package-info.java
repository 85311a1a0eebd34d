/**
 * Internal: the replication protocol of stores as pure state machines, covering deltas, version-vector anti-entropy,
 * Merkle range reconciliation, state transfer, initial sync and quorum calls.
 */
@NullMarked
package dev.grapevine.protocol.stores;

import org.jspecify.annotations.NullMarked;
