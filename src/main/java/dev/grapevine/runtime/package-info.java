/**
 * Internal except for {@link dev.grapevine.runtime.Environment}: a node's clocks, randomness and schedulers. The
 * subpackages contain the Reactor pipelines around the pure protocol cores: the event loop, peer links, publishing and
 * subscriptions.
 */
@NullMarked
package dev.grapevine.runtime;

import org.jspecify.annotations.NullMarked;
