/**
 * Internal: majorities over the replicated stores. {@code QuorumCore} is the entry point. {@code Census} lists the members,
 * including absent ones. From it, {@code VoterTracker} decides whether this member votes, and
 * {@code ConfirmationCoordinator} whether a call has a majority.
 */
@NullMarked
package dev.grapevine.protocol.stores.quorum;

import org.jspecify.annotations.NullMarked;
