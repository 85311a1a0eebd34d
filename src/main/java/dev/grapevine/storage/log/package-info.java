/**
 * Internal: the checksummed logs and snapshots in a node's directory. See {@code docs/internals/storage-format.md}.
 *
 * <p>{@code StateDirectory} and {@code SnapshotWriter} write through the {@code Disk} interface, which the simulator
 * also implements. {@code RunRecord} decides whether a start continues the previous run's directory, and
 * {@code IdentityFiles} voids that record in a copy.
 *
 * <p>An embedded database would not help. The whole state is in memory, in an immutable tree, so a snapshot needs no
 * copy and nothing is read after the start. A database would maintain a second tree. It would also have to detect every
 * flipped bit, because a silently missing entry becomes a removal.
 */
@NullMarked
package dev.grapevine.storage.log;

import org.jspecify.annotations.NullMarked;
