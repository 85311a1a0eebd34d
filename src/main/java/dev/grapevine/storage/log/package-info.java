/** Internal: the checksummed logs and snapshots in a node's directory. See {@code docs/internals/storage-format.md}. */
@NullMarked
package dev.grapevine.storage.log;

import org.jspecify.annotations.NullMarked;
