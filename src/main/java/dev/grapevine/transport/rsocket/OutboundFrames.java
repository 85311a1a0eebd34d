package dev.grapevine.transport.rsocket;

import dev.grapevine.transport.LinkLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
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

    /** Writes length and frame as one buffer: if one of two separate writes failed, the peer would lose the framing. */
    void write(RSocketFrame frame) {
        adapt(frame);
        ByteBuf whole = channel.alloc().buffer(RSocketFrame.LENGTH_BYTES + frame.bytes.length);
        payload(whole.writeMedium(frame.bytes.length).writeBytes(frame.bytes), false);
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

    private void adapt(RSocketFrame frame) {
        switch (frame.type) {
            case RSocketFrame.REQUEST_CHANNEL -> frame.setFirstField(limits.framesInFlight());
            case RSocketFrame.REQUEST_N -> {
                if (frame.firstField() == Integer.MAX_VALUE) {
                    frame.setFirstField(limits.framesInFlight());
                }
            }
            case RSocketFrame.SETUP ->
                frame.setKeepAlive(millis(limits.keepAliveInterval()), millis(limits.silenceTimeout()));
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

    /** Half-closes the connection after the pending writes. */
    void end() {
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(done -> {
            var unused = ((DuplexChannel) channel).shutdownOutput();
        });
    }
}
