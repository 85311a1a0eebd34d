package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.wire.Decoded;
import dev.grapevine.wire.FrameCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The codec shared by all links of a transport. It caches the last encoded batch, including its RSocket header, so that
 * a batch that is fanned out to several links is encoded once and they all share the same read-only bytes. Confined to
 * the event loop.
 */
final class SharedCodec {

    /** The size of the largest batch that is cached. */
    private static final int MAX_CACHED_BYTES = 256 << 10;

    /** The minimum buffer size, so that later batches can reuse the buffer. */
    private static final int MIN_BUFFER_BYTES = 1 << 10;

    private static final Frame[] NONE = {};

    private final FrameCodec codec = new FrameCodec();
    private Frame[] frames = NONE;
    private int stream;
    private int size;
    private ByteBuf bytes = Unpooled.EMPTY_BUFFER;

    /**
     * Encodes a batch as a wire frame inside a length-prefixed RSocket PAYLOAD frame.
     *
     * @param lane the lane, which determines the stream id
     * @param batch the frames
     * @param allocator the allocator for a new buffer, if one is needed; the same for all links
     * @return a buffer that the caller must release and must not modify
     * @throws IllegalArgumentException as for {@link FrameCodec#encode}
     */
    @SuppressWarnings("ByteBufferBackingArray") // the codec wraps its array from the start
    ByteBuf encode(Lane lane, List<Frame> batch, ByteBufAllocator allocator) {
        if (stream == StreamIds.of(lane) && isCached(batch)) {
            return share();
        }
        frames = NONE;
        ByteBuffer scratch = codec.encode(batch, RSocketFrame.PREFIX_BYTES);
        stream = StreamIds.of(lane);
        size = scratch.limit();
        RSocketFrame.setPayloadPrefix(scratch.array(), size, stream);
        ByteBuf encoded = buffer(allocator).writeBytes(scratch.array(), 0, size);
        if (size > MAX_CACHED_BYTES) {
            return encoded;
        }
        frames = batch.toArray(new Frame[batch.size()]);
        bytes = encoded;
        return share();
    }

    /** A link needs indices of its own only while another has not finished writing the buffer. */
    private ByteBuf share() {
        return (bytes.refCnt() == 1 ? bytes : bytes.duplicate())
                .setIndex(0, size)
                .retain();
    }

    /**
     * Reuses the previous buffer if all links have released it and it is not much too large. A socket's queue accounts
     * only for the bytes of a batch, not for the larger buffer that it would pin.
     */
    private ByteBuf buffer(ByteBufAllocator allocator) {
        int largest = Math.max(2 * size, MIN_BUFFER_BYTES);
        if (bytes.refCnt() == 1 && size <= bytes.capacity() && bytes.capacity() <= largest) {
            return bytes.clear();
        }
        forget();
        int capacity = Math.max(size, MIN_BUFFER_BYTES);
        return allocator.buffer(capacity, capacity);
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

    /** See {@link FrameCodec#decode}. */
    Decoded decode(RSocketFrame payload) {
        return codec.decode(payload.bytes, RSocketFrame.HEADER_BYTES);
    }

    /** Releases the cached batch. */
    void forget() {
        frames = NONE;
        bytes.release();
        bytes = Unpooled.EMPTY_BUFFER;
    }
}
