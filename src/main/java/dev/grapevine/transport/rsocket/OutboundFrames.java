package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.transport.LinkLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import io.rsocket.frame.FrameHeaderCodec;
import io.rsocket.frame.FrameLengthCodec;
import io.rsocket.frame.FrameType;
import io.rsocket.frame.RequestNFrameCodec;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;

/**
 * Writes length-prefixed frames to a connection. Confined to the event loop.
 *
 * <p>It replaces RSocket-Java's unbounded demand and disabled keep-alive with the real values. Writes are flushed once
 * per event loop iteration.
 */
final class OutboundFrames {

    /** Up to this size, a copy is cheaper than a gathering write, and pins less memory in the socket's queue. */
    private static final int MAX_COPIED_BYTES = 2 << 10;

    private final Channel channel;
    private final LinkLimits limits;
    private boolean flushing;
    private boolean flushedEarly;
    private boolean unflushed;

    OutboundFrames(Channel channel, LinkLimits limits) {
        this.channel = channel;
        this.limits = limits;
    }

    /**
     * Writes a frame, and takes ownership of its buffer. The first message of an event loop iteration is flushed
     * immediately, so that the peer can process it while this side continues. Later ones are a burst.
     */
    void write(ByteBuf frame) {
        FrameType type = FrameHeaderCodec.nativeFrameType(frame);
        int stream = FrameHeaderCodec.streamId(frame);
        try {
            adapt(type, frame);
            var unused = channel.write(withLength(frame), channel.voidPromise());
        } finally {
            frame.release();
        }
        flushSoon();
        boolean isMessage = type == FrameType.PAYLOAD
                && (stream == StreamIds.of(Lane.DATA) || stream == StreamIds.of(Lane.CRITICAL));
        if (isMessage && !flushedEarly && flushing) {
            flushedEarly = true;
            flush();
        }
    }

    /** Returns length and frame as one buffer: if one of two separate writes failed, the peer would lose the framing. */
    private ByteBuf withLength(ByteBuf frame) {
        int length = frame.readableBytes();
        int copied = length <= MAX_COPIED_BYTES ? length : 0;
        ByteBuf prefix = channel.alloc().buffer(FrameLengthCodec.FRAME_LENGTH_SIZE + copied);
        prefix.writeMedium(length);
        return copied > 0 ? prefix.writeBytes(frame) : Unpooled.wrappedBuffer(prefix, frame.retain());
    }

    private void flush() {
        if (unflushed) {
            unflushed = false;
            channel.flush();
        }
    }

    private void adapt(FrameType type, ByteBuf frame) {
        if (type == FrameType.SETUP) {
            // A stock RSocket server does not probe, and must outlast the longest rest.
            Duration rest = limits.keepAliveInterval().multipliedBy(KeepAliveTimer.restTicks(Integer.MAX_VALUE));
            setKeepAlive(
                    frame, limits.keepAliveInterval(), limits.silenceTimeout().plus(rest));
        } else if (type == FrameType.REQUEST_CHANNEL
                || (type == FrameType.REQUEST_N && RequestNFrameCodec.requestN(frame) == Long.MAX_VALUE)) {
            frame.setInt(frame.readerIndex() + FrameHeaderCodec.size(), limits.framesInFlight());
        }
    }

    /** Overwrites the two fields of a SETUP frame that follow its version. */
    static void setKeepAlive(ByteBuf setup, Duration interval, Duration lifetime) {
        int at = setup.readerIndex() + FrameHeaderCodec.size() + Integer.BYTES;
        setup.setInt(at, millis(interval)).setInt(at + Integer.BYTES, millis(lifetime));
    }

    private static int millis(Duration duration) {
        return (int) Math.min(Integer.MAX_VALUE, duration.toMillis());
    }

    /** Schedules a flush of all pending writes for the end of this event loop iteration. */
    private void flushSoon() {
        unflushed = true;
        if (flushing) {
            return;
        }
        flushing = true;
        try {
            channel.eventLoop().execute(() -> {
                flushing = false;
                flushedEarly = false;
                flush();
            });
        } catch (RejectedExecutionException e) {
            // The transport was disposed, so its connections are closed.
            flushing = false;
        }
    }

    /** Half-closes the connection after the pending writes. */
    void end() {
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(done -> {
            var unused = ((DuplexChannel) channel).shutdownOutput();
        });
    }
}
