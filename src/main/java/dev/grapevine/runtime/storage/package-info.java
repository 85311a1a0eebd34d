/** Internal: loads a node's stores and writes their journal, without blocking the event loop. */
@NullMarked
package dev.grapevine.runtime.storage;

import org.jspecify.annotations.NullMarked;
