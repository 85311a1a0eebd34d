package dev.grapevine.transport.rsocket;

import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;

/**
 * An I/O handler decorator that rounds the select timeout up to the next millisecond, to avoid busy polling.
 *
 * <p>A selector waits for whole milliseconds. Netty 4.2 rounds the time until the next timer to the nearest
 * millisecond, and polls without blocking for the last half millisecond. That wastes a processor that other members,
 * publishers or subscribers may need. With this handler a timer fires up to a millisecond late, which is precise enough
 * for all timers of a node.
 */
final class TimeoutRoundingIoHandler extends ForwardingIoHandler {

    /** The offset that turns rounding to the nearest millisecond into rounding up. */
    private static final long ROUND_UP_NANOS = 499_999;

    private TimeoutRoundingIoHandler(IoHandler handler) {
        super(handler);
    }

    /** Returns a factory that decorates the handlers of the given factory. */
    static IoHandlerFactory factory(IoHandlerFactory handlers) {
        return executor -> new TimeoutRoundingIoHandler(handlers.newHandler(executor));
    }

    @Override
    public int run(IoHandlerContext context) {
        return super.run(new RoundingContext(context));
    }

    /** A view of the event loop that adds the offset to the delay of timers that are not due yet. */
    private record RoundingContext(IoHandlerContext context) implements IoHandlerContext {

        @Override
        public boolean canBlock() {
            return context.canBlock();
        }

        @Override
        public long delayNanos(long now) {
            long delay = context.delayNanos(now);
            return delay > 0 && delay < Long.MAX_VALUE - ROUND_UP_NANOS ? delay + ROUND_UP_NANOS : delay;
        }

        @Override
        public long deadlineNanos() {
            return context.deadlineNanos();
        }

        @Override
        public void reportActiveIoTime(long nanos) {
            context.reportActiveIoTime(nanos);
        }

        @Override
        public boolean shouldReportActiveIoTime() {
            return context.shouldReportActiveIoTime();
        }
    }
}
