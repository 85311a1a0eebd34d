/**
 * Internal except for {@link dev.grapevine.transport.rsocket.RSocketTransport}: links over RSocket and TCP.
 *
 * <p>RSocket-Java is rarely released (1.1.5 dates from January 2025), so its types stay in this package. It provides
 * connection setup and stream multiplexing, and batches bypass it at both ends. {@code PeerConnection} replaces its TCP
 * adapter, and handles keep-alive, write backpressure and credit. {@code ProtocolGuard} rejects the RSocket frames that
 * Grapevine does not use.
 */
@NullMarked
package dev.grapevine.transport.rsocket;

import org.jspecify.annotations.NullMarked;
