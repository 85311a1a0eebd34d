/**
 * Internal: loads a node's stores and writes their journal, without blocking the event loop.
 *
 * <p>{@code NodeStorage} loads the directory during the bind, and passes it to the core as {@code Restore}. The core
 * reports each change as a {@code Journaled} effect. {@code JournalWriter} queues these effects, keeps one batch in
 * flight, and decides when to sync, snapshot and retry. Under the policy {@code always}, each sync returns to the core
 * as {@code Synced}, which releases the confirmations that waited for it.
 */
@NullMarked
package dev.grapevine.runtime.storage;

import org.jspecify.annotations.NullMarked;
