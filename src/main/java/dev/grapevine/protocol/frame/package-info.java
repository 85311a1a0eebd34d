/**
 * Internal except for {@link dev.grapevine.protocol.frame.Frame} and {@link dev.grapevine.protocol.frame.Lane}: the
 * protocol messages that members exchange, as immutable values. {@code dev.grapevine.wire} encodes them.
 */
@NullMarked
package dev.grapevine.protocol.frame;

import org.jspecify.annotations.NullMarked;
