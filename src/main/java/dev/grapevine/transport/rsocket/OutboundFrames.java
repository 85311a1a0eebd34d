package dev.grapevine.transport.rsocket;

import dev.grapevine.transport.LinkLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import io.rsocket.frame.KeepAliveFrameCodec;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;

/**
 * Writes length-prefixed frames to a connection. Confined to the event loop.
 *
 * <p>It replaces RSocket-Java's unbounded demand and disabled keep-alive with the real values. Writes are flushed once
 * per event loop iteration, except that the first message of an iteration is flushed immediately.
 */
final class OutboundFrames {

    private final Channel channel;
    private final LinkLimits limits;
    private boolean flushing;
    private boolean flushedEarly;
    private boolean unflushed;

    OutboundFrames(Channel channel, LinkLimits limits) {
        this.channel = channel;
        this.limits = limits;
    }

    /** Writes a frame and takes ownership of its buffer. */
    void write(ByteBuf frame) {
        var unused = channel.write(withLengthPrefix(frame), channel.voidPromise());
        flushSoon();
    }

    /**
     * Copies length and frame into one buffer: if one of two separate writes failed, the peer would lose the framing.
     * RSocket's own frames are short, so the copy is cheap.
     */
    private ByteBuf withLengthPrefix(ByteBuf frame) {
        try {
            adapt(frame);
            int length = frame.readableBytes();
            ByteBuf whole = alloc().buffer(RSocketFrame.LENGTH_BYTES + length);
            return whole.writeMedium(length).writeBytes(frame);
        } finally {
            frame.release();
        }
    }

    /**
     * Writes a frame that already has its length prefix, and takes ownership of its buffer.
     *
     * @param urgent whether the frame is latency-sensitive. The first such frame of an event loop iteration is
     *     flushed immediately, so that the peer can process it while this side continues; later ones are a burst and
     *     are flushed together
     */
    void payload(ByteBuf frame, boolean urgent) {
        var unused = channel.write(frame, channel.voidPromise());
        flushSoon();
        if (urgent && !flushedEarly && flushing) {
            flushedEarly = true;
            flush();
        }
    }

    private void flush() {
        if (unflushed) {
            unflushed = false;
            channel.flush();
        }
    }

    private void adapt(ByteBuf frame) {
        switch (RSocketFrame.type(frame)) {
            case RSocketFrame.REQUEST_CHANNEL -> RSocketFrame.setFirstField(frame, limits.framesInFlight());
            case RSocketFrame.REQUEST_N -> {
                if (RSocketFrame.firstField(frame) == Integer.MAX_VALUE) {
                    RSocketFrame.setFirstField(frame, limits.framesInFlight());
                }
            }
            case RSocketFrame.SETUP ->
                RSocketFrame.setKeepAlive(frame, millis(limits.keepAliveInterval()), millis(limits.silenceTimeout()));
            default -> {}
        }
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

    /** Returns a KEEPALIVE frame that the peer must answer. */
    ByteBuf question() {
        return KeepAliveFrameCodec.encode(alloc(), true, 0, Unpooled.EMPTY_BUFFER);
    }

    /**
     * Returns the response to a KEEPALIVE frame. The data is copied, because a slice would pin the whole read buffer
     * while the response is queued.
     */
    ByteBuf answer(ByteBuf question) {
        ByteBuf data = KeepAliveFrameCodec.data(question);
        ByteBuf copy = alloc().buffer(data.readableBytes()).writeBytes(data);
        return KeepAliveFrameCodec.encode(alloc(), false, 0, copy);
    }

    /** Returns an unsolicited KEEPALIVE frame that acknowledges part of a frame. It needs no credit, which may be queued. */
    ByteBuf progress() {
        return KeepAliveFrameCodec.encode(alloc(), false, 0, alloc().buffer(1).writeByte(1));
    }

    /** Questions have no data, so neither have their answers. */
    static boolean isProgress(ByteBuf keepAlive) {
        return KeepAliveFrameCodec.data(keepAlive).isReadable();
    }

    /** Half-closes the connection after the pending writes. */
    void end() {
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(done -> {
            var unused = ((DuplexChannel) channel).shutdownOutput();
        });
    }

    private ByteBufAllocator alloc() {
        return channel.alloc();
    }
}
