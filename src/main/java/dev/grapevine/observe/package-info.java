/**
 * Instrumentation of a node. Implement {@link dev.grapevine.observe.GrapevineObserver} for custom metrics and logging.
 */
@NullMarked
package dev.grapevine.observe;

import org.jspecify.annotations.NullMarked;
