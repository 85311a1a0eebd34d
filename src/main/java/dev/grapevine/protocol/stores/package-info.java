/**
 * Internal: the replication protocol of stores as pure state machines, covering deltas, version-vector anti-entropy,
 * Merkle range reconciliation, state transfer, initial sync and quorum calls.
 *
 * <p>{@code AntiEntropyCore} is the entry point, and {@code StoreSync} runs anti-entropy for one store. {@code Census}
 * lists the absent members. From it, {@code VoterTracker} decides whether this member votes,
 * {@code ConfirmationCoordinator} whether a call has a majority, and {@code InitialSyncTracker} whether this member is
 * ready.
 */
@NullMarked
package dev.grapevine.protocol.stores;

import org.jspecify.annotations.NullMarked;
