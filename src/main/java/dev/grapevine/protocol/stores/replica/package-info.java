/**
 * Internal: the local replica of a store, with its operation log, causal buffering, state import and removal of expired
 * entries. It sends no frames; the anti-entropy protocol of the parent package drives it.
 */
@NullMarked
package dev.grapevine.protocol.stores.replica;

import org.jspecify.annotations.NullMarked;
