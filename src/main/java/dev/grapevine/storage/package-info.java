/**
 * Durable state: the sync policy, the status of a node's storage, and the {@link dev.grapevine.storage.Disk} that the
 * simulator replaces.
 */
@NullMarked
package dev.grapevine.storage;

import org.jspecify.annotations.NullMarked;
