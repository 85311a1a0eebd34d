/** Settings of topics. The protocol itself is internal, in {@code dev.grapevine.protocol.topics}. */
@NullMarked
package dev.grapevine.protocol.dissemination;

import org.jspecify.annotations.NullMarked;
