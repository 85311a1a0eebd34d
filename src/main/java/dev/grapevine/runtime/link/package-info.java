/** Internal: connections to peers, with their handshake and outboxes, and seed resolution. */
@NullMarked
package dev.grapevine.runtime.link;

import org.jspecify.annotations.NullMarked;
