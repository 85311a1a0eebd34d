/** Internal except for {@link dev.grapevine.transport.rsocket.RSocketTransport}: links over RSocket and TCP. */
@NullMarked
package dev.grapevine.transport.rsocket;

import org.jspecify.annotations.NullMarked;
