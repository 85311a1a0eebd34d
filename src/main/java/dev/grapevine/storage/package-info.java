/** Durable state: the sync policy, and the status of a node's storage. */
@NullMarked
package dev.grapevine.storage;

import org.jspecify.annotations.NullMarked;
