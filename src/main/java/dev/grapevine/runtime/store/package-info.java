/**
 * Internal: maps and the other replicated data types, as views over the stores of the core.
 *
 * <p>Reads use an immutable version of the store's tree and a {@code LookupCache}, and never involve the core.
 * Writes pass through a {@code StoreWriter}, which enforces the limits.
 * {@code WriteSequencer} holds a write behind its caller's unfinished updates of the same key. {@code UpdateScope} and
 * {@code NestedUpdate} reject the calls inside an update function that would loop or deadlock.
 */
@NullMarked
package dev.grapevine.runtime.store;

import org.jspecify.annotations.NullMarked;
