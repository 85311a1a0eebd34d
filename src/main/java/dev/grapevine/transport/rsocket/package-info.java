/**
 * Internal except for {@link dev.grapevine.transport.rsocket.RSocketTransport}: links over RSocket and TCP.
 *
 * <p>RSocket-Java sets up each connection, and carries every batch as a payload of a request-channel. It is rarely
 * released (1.1.5 dates from January 2025), so its types stay in this package.
 *
 * <p>{@code PeerConnection} replaces its TCP adapter. These parts are hand-written, because RSocket-Java lacks them:
 *
 * <ul>
 *   <li><b>Write backpressure.</b> Its connection queues without bound. {@code LaneSender} requests a batch only while
 *       the socket is writable, and {@code OutboundFrames} decides when to flush.
 *   <li><b>An allowlist.</b> {@code FrameSplitter} checks a frame's length before it allocates, and recognizes other
 *       protocols. {@code ProtocolGuard} rejects the frames that Grapevine does not use.
 *   <li><b>Keep-alive on the event loop.</b> It runs a timer per connection on a shared thread, terminates streams from
 *       there, and blames the peer for a local pause. {@code KeepAlive} replaces that timer.
 *   <li><b>Credit beyond 2<sup>31</sup> frames.</b> It sums a stream's demand over its whole lifetime, and then stalls
 *       (rsocket-java issue 1110). It is therefore given unbounded demand, and {@code LaneReceiver} writes the credit.
 *   <li><b>A switch for the frame log.</b> It dumps all traffic under a root logger at DEBUG. {@code FrameLog} routes
 *       its streams around that log.
 * </ul>
 */
@NullMarked
package dev.grapevine.transport.rsocket;

import org.jspecify.annotations.NullMarked;
