/** Internal: the checksummed logs and snapshots in a node's directory. See {@code docs/storage-format.md}. */
@NullMarked
package dev.grapevine.storage.log;

import org.jspecify.annotations.NullMarked;
