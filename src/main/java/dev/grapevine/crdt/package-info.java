/**
 * Internal: the delta-state CRDT map behind all replicated data types, with its causal context, its Merkle tree and the
 * expiry of its values.
 */
@NullMarked
package dev.grapevine.crdt;

import org.jspecify.annotations.NullMarked;
