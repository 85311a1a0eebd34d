/** Internal: peer scoring, which bans peers that persistently violate the protocol. */
@NullMarked
package dev.grapevine.protocol.conduct;

import org.jspecify.annotations.NullMarked;
