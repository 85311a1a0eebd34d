/**
 * Internal: the replication protocol of stores as pure state machines, covering deltas, version-vector anti-entropy,
 * Merkle range reconciliation and state transfer.
 *
 * <p>{@code AntiEntropyCore} is the entry point, and {@code StoreSync} runs anti-entropy for one store. The layers, from
 * the bottom up, are {@code replica}, this package, {@code quorum} and {@code readiness}.
 */
@NullMarked
package dev.grapevine.protocol.stores;

import org.jspecify.annotations.NullMarked;
