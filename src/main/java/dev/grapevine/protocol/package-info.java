/**
 * Internal except for {@link dev.grapevine.protocol.NodeSettings}: {@code NodeCore}, which composes the pure protocol
 * cores. A core maps an input to effects, and has no threads, clocks or randomness of its own.
 */
@NullMarked
package dev.grapevine.protocol;

import org.jspecify.annotations.NullMarked;
