/** Internal: assembles a node, runs its pipelines on the event loop, and manages its lifecycle. */
@NullMarked
package dev.grapevine.runtime.node;

import org.jspecify.annotations.NullMarked;
