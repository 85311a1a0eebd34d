/**
 * Internal: the initial sync. {@code ReadinessCore} decides when a member that has joined is ready.
 */
@NullMarked
package dev.grapevine.protocol.stores.readiness;

import org.jspecify.annotations.NullMarked;
