package dev.grapevine.transport.rsocket;

import static io.rsocket.frame.FrameHeaderCodec.FLAGS_C;
import static io.rsocket.frame.FrameHeaderCodec.FLAGS_N;
import static io.rsocket.frame.KeepAliveFrameCodec.FLAGS_KEEPALIVE_R;

import dev.grapevine.protocol.frame.Lane;
import io.netty.buffer.ByteBuf;
import io.rsocket.frame.FrameHeaderCodec;
import io.rsocket.frame.FrameType;
import io.rsocket.frame.RequestChannelFrameCodec;
import io.rsocket.frame.RequestNFrameCodec;
import io.rsocket.frame.SetupFrameCodec;
import org.jspecify.annotations.Nullable;

/**
 * An allowlist for the RSocket frames that a peer may send in the connection's current state. It rejects other streams
 * and interaction models, metadata, fragmentation, leases and resumption, so that a hostile peer cannot reach
 * RSocket-Java's rarely used code paths.
 */
final class ProtocolGuard {

    private static final int MAX_KEEPALIVE_DATA = 64;
    private static final int KEEPALIVE_BYTES = FrameHeaderCodec.size() + Long.BYTES;
    private static final int SETUP_BYTES = FrameHeaderCodec.size() + 3 * Integer.BYTES + 2;
    private static final int REQUEST_BYTES = FrameHeaderCodec.size() + Integer.BYTES;

    private final boolean dialled;
    private boolean setUp;
    private boolean welcomed;
    private int openLanes;

    /** Creates the guard for an outbound ({@code dialled}) or inbound connection. */
    ProtocolGuard(boolean dialled) {
        this.dialled = dialled;
        this.setUp = dialled;
    }

    /** Records that this side, the dialler, has opened all lanes. */
    void lanesOpened() {
        openLanes = Lane.values().length;
    }

    /**
     * Validates a frame.
     *
     * @return null if the frame is allowed, or a description of the violation
     * @throws IllegalArgumentException if RSocket has no such frame type
     */
    @Nullable String check(ByteBuf frame) {
        int stream = FrameHeaderCodec.streamId(frame);
        FrameType type = FrameHeaderCodec.nativeFrameType(frame);
        int flags = FrameHeaderCodec.flags(frame);
        int length = frame.readableBytes();
        boolean fits;
        if (!setUp) {
            fits = stream == StreamIds.CONNECTION && fitsSetup(frame, type, flags, length);
        } else if (stream == StreamIds.CONNECTION) {
            fits = fitsConnection(type, flags, length);
        } else if (stream == StreamIds.WELCOME) {
            fits = fitsWelcome(type, flags, length);
        } else {
            fits = fitsLane(StreamIds.laneOf(stream), frame, type, flags, length);
        }
        return fits
                ? null
                : "unexpected RSocket frame: stream " + Integer.toUnsignedString(stream) + ", type " + type + ", flags "
                        + Integer.toHexString(flags) + ", " + length + " bytes";
    }

    /**
     * Returns whether a frame is a connection error, which a dialler sends instead of SETUP if it rejects the
     * acceptor's certificate.
     */
    static boolean isConnectionError(ByteBuf frame) {
        return FrameHeaderCodec.streamId(frame) == StreamIds.CONNECTION
                && FrameHeaderCodec.nativeFrameType(frame) == FrameType.ERROR
                && fitsConnection(FrameType.ERROR, FrameHeaderCodec.flags(frame), frame.readableBytes());
    }

    private boolean fitsSetup(ByteBuf frame, FrameType type, int flags, int length) {
        setUp = type == FrameType.SETUP
                && flags == 0
                && length >= SETUP_BYTES
                && SetupFrameCodec.isSupportedVersion(frame);
        return setUp;
    }

    private static boolean fitsConnection(FrameType type, int flags, int length) {
        return switch (type) {
            case KEEPALIVE ->
                (flags & ~FLAGS_KEEPALIVE_R) == 0
                        && length >= KEEPALIVE_BYTES
                        && length <= KEEPALIVE_BYTES + MAX_KEEPALIVE_DATA;
            case ERROR -> flags == 0 && length >= REQUEST_BYTES;
            default -> false;
        };
    }

    /** The welcome stream carries exactly one request from the dialler and one response. */
    private boolean fitsWelcome(FrameType type, int flags, int length) {
        boolean answer = (type == FrameType.PAYLOAD && flags == (FLAGS_N | FLAGS_C))
                || (type == FrameType.ERROR && flags == 0 && length >= REQUEST_BYTES);
        boolean question = type == FrameType.REQUEST_RESPONSE && flags == 0;
        boolean fits = !welcomed && (dialled ? answer : question);
        welcomed |= fits;
        return fits;
    }

    private boolean fitsLane(int lane, ByteBuf frame, FrameType type, int flags, int length) {
        if (lane < 0) {
            return false;
        }
        if (lane < openLanes) {
            return (type == FrameType.PAYLOAD && flags == FLAGS_N)
                    || (type == FrameType.REQUEST_N
                            && flags == 0
                            && length == REQUEST_BYTES
                            && RequestNFrameCodec.requestN(frame) > 0);
        }
        boolean opens = !dialled
                && welcomed
                && lane == openLanes
                && type == FrameType.REQUEST_CHANNEL
                && flags == 0
                && length >= REQUEST_BYTES
                && RequestChannelFrameCodec.initialRequestN(frame) > 0;
        openLanes += opens ? 1 : 0;
        return opens;
    }
}
