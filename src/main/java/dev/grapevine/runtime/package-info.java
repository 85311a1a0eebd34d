/**
 * Internal: a node's clocks, randomness and schedulers. The
 * subpackages contain the Reactor pipelines around the pure protocol cores: the event loop, peer links, publishing and
 * subscriptions.
 *
 * <p>The cores never run on a caller's thread. That would save the time to wake the event loop, up to 42 microseconds
 * per single message, but application threads would then hold the node's lock.
 */
@NullMarked
package dev.grapevine.runtime;

import org.jspecify.annotations.NullMarked;
