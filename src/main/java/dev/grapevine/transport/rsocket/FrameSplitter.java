package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.step.RejectReason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Splits the byte stream of a connection into RSocket frames, each of which has a 24-bit length prefix.
 *
 * <p>The length is validated on arrival, before memory is allocated for the frame. It is only trusted once the first
 * bytes look like RSocket, so that an HTTP request or a TLS ClientHello is not reported as an oversized frame.
 */
final class FrameSplitter extends ByteToMessageDecoder {

    /**
     * The maximum number of buffers per incomplete frame. A peer may send byte by byte, and each read has its own
     * buffer.
     */
    private static final int MAX_COMPONENTS = 256;

    static final String TLS_HELLO = "a TLS handshake";

    private static final int TLS_HANDSHAKE_RECORD = 0x1603;

    private final boolean fromAcceptor;
    private final BiConsumer<RejectReason, String> onRejected;
    private int limit;
    private boolean awaitingFirstFrame = true;
    private boolean failed;

    /**
     * Creates a splitter.
     *
     * @param fromAcceptor whether the remote side accepted the connection, that is, this side dialled
     * @param limit the initial maximum frame length, in bytes
     * @param onRejected called once on a malformed or oversized frame, after which no more frames are emitted
     */
    FrameSplitter(boolean fromAcceptor, int limit, BiConsumer<RejectReason, String> onRejected) {
        this.fromAcceptor = fromAcceptor;
        this.limit = limit;
        this.onRejected = onRejected;
        setCumulator(FrameSplitter::append);
    }

    /** Appends a read to the buffered bytes without copying. */
    private static ByteBuf append(ByteBufAllocator allocator, ByteBuf held, ByteBuf read) {
        ByteBuf all = COMPOSITE_CUMULATOR.cumulate(allocator, held, read);
        if (all instanceof CompositeByteBuf pieces && pieces.numComponents() > MAX_COMPONENTS) {
            pieces.consolidate();
        }
        return all;
    }

    boolean hasPartialFrame() {
        return actualReadableBytes() > 0;
    }

    void limit(int bytes) {
        limit = bytes;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (failed) {
            in.skipBytes(in.readableBytes());
        } else if (awaitingFirstFrame && !matchesFirstHeader(in)) {
            boolean isTls = in.getUnsignedShort(in.readerIndex()) == TLS_HANDSHAKE_RECORD;
            fail(in, RejectReason.MALFORMED_FRAME, isTls ? TLS_HELLO : "input that is not RSocket");
        } else if (in.readableBytes() >= RSocketFrame.LENGTH_BYTES) {
            readFrame(in, out);
        }
    }

    private void readFrame(ByteBuf in, List<Object> out) {
        int length = in.getUnsignedMedium(in.readerIndex());
        if (length < RSocketFrame.HEADER_BYTES) {
            fail(in, RejectReason.MALFORMED_FRAME, "a frame of " + length + " bytes, shorter than an RSocket header");
        } else if (awaitingFirstFrame && in.readableBytes() < RSocketFrame.LENGTH_BYTES + RSocketFrame.HEADER_BYTES) {
            return;
        } else if (length > limit) {
            fail(in, RejectReason.OVERSIZED_FRAME, "a frame of " + length + " bytes, above the limit of " + limit);
        } else if (in.readableBytes() >= RSocketFrame.LENGTH_BYTES + length) {
            awaitingFirstFrame = false;
            in.skipBytes(RSocketFrame.LENGTH_BYTES);
            out.add(in.readRetainedSlice(length));
        }
    }

    /** Returns whether the available bytes of the first header match a SETUP frame or a response to one. */
    private boolean matchesFirstHeader(ByteBuf in) {
        int start = in.readerIndex() + RSocketFrame.LENGTH_BYTES;
        int known = Math.min(in.writerIndex() - start, RSocketFrame.HEADER_BYTES);
        for (int i = 0; i < known; i++) {
            int octet = in.getByte(start + i) & 0xff;
            boolean fits =
                    switch (i) {
                        case 0, 1, 2 -> octet == 0;
                        case 3 -> octet == StreamIds.CONNECTION || (fromAcceptor && octet == StreamIds.WELCOME);
                        case 4 -> fromAcceptor || octet == RSocketFrame.SETUP << 2 || octet == RSocketFrame.ERROR << 2;
                        default -> true;
                    };
            if (!fits) {
                return false;
            }
        }
        return true;
    }

    private void fail(ByteBuf in, RejectReason reason, String detail) {
        failed = true;
        in.skipBytes(in.readableBytes());
        onRejected.accept(reason, detail);
    }

    @Override
    protected void decodeLast(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (in.isReadable()) {
            decode(context, in, out);
        }
        // Connecting and closing without sending anything, as a health check does, is not an error.
        if (awaitingFirstFrame && !failed && in.isReadable()) {
            fail(
                    in,
                    RejectReason.MALFORMED_FRAME,
                    "connection closed after " + in.readableBytes() + " bytes of the first frame");
        }
    }
}
