package dev.grapevine.transport.rsocket;

import static dev.grapevine.transport.rsocket.RSocketFrame.COMPLETE;
import static dev.grapevine.transport.rsocket.RSocketFrame.ERROR;
import static dev.grapevine.transport.rsocket.RSocketFrame.KEEPALIVE;
import static dev.grapevine.transport.rsocket.RSocketFrame.KEEPALIVE_BYTES;
import static dev.grapevine.transport.rsocket.RSocketFrame.NEXT;
import static dev.grapevine.transport.rsocket.RSocketFrame.PAYLOAD;
import static dev.grapevine.transport.rsocket.RSocketFrame.REQUEST_CHANNEL;
import static dev.grapevine.transport.rsocket.RSocketFrame.REQUEST_N;
import static dev.grapevine.transport.rsocket.RSocketFrame.REQUEST_RESPONSE;
import static dev.grapevine.transport.rsocket.RSocketFrame.RESPOND;
import static dev.grapevine.transport.rsocket.RSocketFrame.SETUP;

import dev.grapevine.protocol.frame.Lane;
import org.jspecify.annotations.Nullable;

/**
 * An allowlist for the RSocket frames that a peer may send in the connection's current state. It rejects other streams
 * and interaction models, metadata, fragmentation, leases and resumption, so that a hostile peer cannot reach
 * RSocket-Java's rarely used code paths.
 */
final class ProtocolGuard {

    private static final int MAX_KEEPALIVE_DATA = 64;
    private static final int SETUP_BYTES = RSocketFrame.FIRST_FIELD + 3 * Integer.BYTES + 2;
    private static final int REQUEST_BYTES = RSocketFrame.FIRST_FIELD + Integer.BYTES;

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
     */
    @Nullable String check(RSocketFrame frame) {
        int stream = frame.stream;
        int type = frame.type;
        int flags = frame.flags;
        int length = frame.bytes.length;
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
    static boolean isConnectionError(RSocketFrame frame) {
        return frame.stream == StreamIds.CONNECTION
                && frame.type == ERROR
                && fitsConnection(ERROR, frame.flags, frame.bytes.length);
    }

    private boolean fitsSetup(RSocketFrame frame, int type, int flags, int length) {
        setUp = type == SETUP && flags == 0 && length >= SETUP_BYTES && frame.firstField() == RSocketFrame.VERSION;
        return setUp;
    }

    private static boolean fitsConnection(int type, int flags, int length) {
        return switch (type) {
            case KEEPALIVE ->
                (flags & ~RESPOND) == 0 && length >= KEEPALIVE_BYTES && length <= KEEPALIVE_BYTES + MAX_KEEPALIVE_DATA;
            case ERROR -> flags == 0 && length >= REQUEST_BYTES;
            default -> false;
        };
    }

    /** The welcome stream carries exactly one request from the dialler and one response. */
    private boolean fitsWelcome(int type, int flags, int length) {
        boolean answer = (type == PAYLOAD && flags == (NEXT | COMPLETE))
                || (type == ERROR && flags == 0 && length >= REQUEST_BYTES);
        boolean question = type == REQUEST_RESPONSE && flags == 0;
        boolean fits = !welcomed && (dialled ? answer : question);
        welcomed |= fits;
        return fits;
    }

    private boolean fitsLane(int lane, RSocketFrame frame, int type, int flags, int length) {
        if (lane < 0) {
            return false;
        }
        if (lane < openLanes) {
            return (type == PAYLOAD && flags == NEXT)
                    || (type == REQUEST_N && flags == 0 && length == REQUEST_BYTES && fitsCount(frame, length));
        }
        boolean opens = !dialled
                && welcomed
                && lane == openLanes
                && type == REQUEST_CHANNEL
                && flags == 0
                && fitsCount(frame, length);
        openLanes += opens ? 1 : 0;
        return opens;
    }

    private static boolean fitsCount(RSocketFrame frame, int length) {
        return length >= REQUEST_BYTES && frame.firstField() > 0;
    }
}
