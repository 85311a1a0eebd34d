package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.step.RejectReason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.rsocket.frame.FrameHeaderCodec;
import io.rsocket.frame.FrameLengthCodec;
import io.rsocket.frame.FrameType;
import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Splits the byte stream of a connection into RSocket frames, each of which has a 24-bit length prefix. Each frame
 * is copied once, into an array of its own, so no read buffer is held and a decoded payload can share the array.
 *
 * <p>The length is validated on arrival, before memory is allocated for the frame. It is only trusted once the first
 * bytes look like RSocket, so that an HTTP request or a TLS ClientHello is not reported as an oversized frame.
 */
final class FrameSplitter {

    private static final int LENGTH_BYTES = FrameLengthCodec.FRAME_LENGTH_SIZE;
    private static final int HEADER_BYTES = FrameHeaderCodec.size();
    private static final int PREFIX_BYTES = LENGTH_BYTES + HEADER_BYTES;

    /** The most that a length prefix alone allocates. It holds a full batch. */
    private static final int MAX_INITIAL_BYTES = 80 << 10;

    static final String TLS_HELLO = "a TLS handshake";

    private static final int TLS_HANDSHAKE_RECORD = 0x1603;

    private final boolean fromAcceptor;
    private final BiConsumer<RejectReason, String> onRejected;
    private final Consumer<ByteBuf> onFrame;
    private final byte[] prefix = new byte[PREFIX_BYTES];
    private final ByteBuf prefixView = Unpooled.wrappedBuffer(prefix);

    /** The incomplete frame, or null while its prefix is incomplete. */
    private byte @Nullable [] frame;

    /** The bytes that have arrived of the prefix, and later of the frame. */
    private int filled;

    private int length;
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
    FrameSplitter(
            boolean fromAcceptor, int limit, Consumer<ByteBuf> onFrame, BiConsumer<RejectReason, String> onRejected) {
        this.fromAcceptor = fromAcceptor;
        this.limit = limit;
        this.onFrame = onFrame;
        this.onRejected = onRejected;
    }

    boolean hasPartialFrame() {
        return filled > 0;
    }

    void limit(int bytes) {
        limit = bytes;
    }

    /** Emits the frames that a read completes. The caller releases the buffer. */
    void read(ByteBuf in) {
        for (int at = in.readerIndex(), end = in.writerIndex(); at < end && !failed; ) {
            byte[] target = frame == null ? prefix : frame;
            int count = Math.min(end - at, target.length - filled);
            in.getBytes(at, target, filled, count);
            at += count;
            filled += count;
            if (frame == null) {
                checkPrefix();
            }
            if (frame != null && filled == frame.length) {
                emitOrGrow(frame);
            }
        }
    }

    private void checkPrefix() {
        length = prefixView.getUnsignedMedium(0);
        if (awaitingFirstFrame && !matchesFirstHeader()) {
            boolean isTls = prefixView.getShort(0) == TLS_HANDSHAKE_RECORD;
            fail(RejectReason.MALFORMED_FRAME, isTls ? TLS_HELLO : "input that is not RSocket");
        } else if (filled >= LENGTH_BYTES && length < HEADER_BYTES) {
            fail(RejectReason.MALFORMED_FRAME, "a frame of " + length + " bytes, shorter than an RSocket header");
        } else if (filled >= (awaitingFirstFrame ? PREFIX_BYTES : LENGTH_BYTES) && length > limit) {
            fail(RejectReason.OVERSIZED_FRAME, "a frame of " + length + " bytes, above the limit of " + limit);
        } else if (filled == PREFIX_BYTES) {
            frame = Arrays.copyOfRange(prefix, LENGTH_BYTES, LENGTH_BYTES + Math.min(length, MAX_INITIAL_BYTES));
            filled = HEADER_BYTES;
        }
    }

    private void emitOrGrow(byte[] full) {
        if (filled < length) {
            frame = Arrays.copyOf(full, length);
            return;
        }
        frame = null;
        filled = 0;
        awaitingFirstFrame = false;
        onFrame.accept(Unpooled.wrappedBuffer(full));
    }

    /** Returns whether the available bytes of the first header match a SETUP frame or a response to one. */
    private boolean matchesFirstHeader() {
        for (int i = 0; i < filled - LENGTH_BYTES; i++) {
            int octet = prefix[LENGTH_BYTES + i] & 0xff;
            boolean fits =
                    switch (i) {
                        case 0, 1, 2 -> octet == 0;
                        case 3 -> octet == StreamIds.CONNECTION || (fromAcceptor && octet == StreamIds.WELCOME);
                        case 4 ->
                            fromAcceptor
                                    || octet == FrameType.SETUP.getEncodedType() << 2
                                    || octet == FrameType.ERROR.getEncodedType() << 2;
                        default -> true;
                    };
            if (!fits) {
                return false;
            }
        }
        return true;
    }

    private void fail(RejectReason reason, String detail) {
        failed = true;
        onRejected.accept(reason, detail);
    }

    /** Ends the input. Connecting and closing without sending anything, as a health check does, is not an error. */
    void end() {
        if (awaitingFirstFrame && !failed && filled > 0) {
            int bytes = frame == null ? filled : LENGTH_BYTES + filled;
            fail(RejectReason.MALFORMED_FRAME, "connection closed after " + bytes + " bytes of the first frame");
        }
    }
}
