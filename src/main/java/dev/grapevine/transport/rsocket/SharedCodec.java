package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.wire.Decoded;
import dev.grapevine.wire.FrameCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.List;

/**
 * The codec shared by all links of a transport. It caches the last encoded batch, so that a batch that is fanned out to
 * several links is encoded once and they all share the same read-only bytes. Confined to the event loop.
 */
final class SharedCodec {

    /** The size of the largest batch that is cached. */
    private static final int MAX_CACHED_BYTES = 256 << 10;

    private static final Frame[] NONE = {};

    private final FrameCodec codec = new FrameCodec();
    private Frame[] frames = NONE;
    private ByteBuf bytes = Unpooled.EMPTY_BUFFER;

    /** Like {@link FrameCodec#encode}, but the caller must not modify the bytes. */
    ByteBuf encode(List<Frame> batch, ByteBufAllocator allocator) {
        if (!isCached(batch)) {
            forget();
            ByteBuf encoded = codec.encode(batch, allocator);
            if (encoded.readableBytes() > MAX_CACHED_BYTES) {
                return encoded;
            }
            frames = batch.toArray(new Frame[batch.size()]);
            bytes = encoded;
        }
        return bytes.retainedSlice();
    }

    /** Returns whether the cached batch consists of the same frame instances. Frames are immutable. */
    @SuppressWarnings("ReferenceEquality")
    private boolean isCached(List<Frame> batch) {
        if (frames.length == 0 || batch.size() != frames.length) {
            return false;
        }
        for (int i = 0; i < frames.length; i++) {
            if (batch.get(i) != frames[i]) {
                return false;
            }
        }
        return true;
    }

    /** Decodes a payload's data without a copy: it is the end of the array that {@link FrameSplitter} gave its frame. */
    Decoded decode(ByteBuf data) {
        return codec.decode(data.array(), data.arrayOffset() + data.readerIndex());
    }

    /** Releases the cached batch. */
    void forget() {
        frames = NONE;
        bytes.release();
        bytes = Unpooled.EMPTY_BUFFER;
    }
}
