/**
 * Internal except for {@link AntiEntropySettings}: the settings of replicated stores, whose protocol core is
 * {@code dev.grapevine.protocol.stores}.
 */
@NullMarked
package dev.grapevine.protocol.antientropy;

import org.jspecify.annotations.NullMarked;
