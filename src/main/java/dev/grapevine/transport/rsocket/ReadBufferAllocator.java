package dev.grapevine.transport.rsocket;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/** Sizes the reads of one connection. Small reads reuse one buffer: a new one costs more than decoding a message. */
final class ReadBufferAllocator extends AdaptiveRecvByteBufAllocator {

    private static final int MIN_BYTES = 2 << 10;

    /** Holds several full batches. Reading one batch at a time lowers throughput by a tenth. */
    private static final int MAX_BYTES = 256 << 10;

    private final Channel channel;
    private @Nullable ByteBuf kept;

    ReadBufferAllocator(Channel channel) {
        super(MIN_BYTES, MIN_BYTES, MAX_BYTES);
        this.channel = channel;
    }

    @Override
    @SuppressWarnings("deprecation") // Netty's own signature
    public Handle newHandle() {
        return new DelegatingHandle(super.newHandle()) {
            @Override
            public ByteBuf allocate(ByteBufAllocator allocator) {
                if (kept == null) {
                    ByteBuf first = Unpooled.directBuffer(MIN_BYTES, MIN_BYTES).retain(); // pins no chunk of the pool
                    kept = first;
                    channel.closeFuture().addListener(closed -> first.release());
                    return first;
                }
                boolean isFree = channel.isOpen() && kept.refCnt() == 1; // TLS holds an incomplete record
                return isFree && guess() <= MIN_BYTES ? kept.clear().retain() : super.allocate(allocator);
            }
        };
    }
}
