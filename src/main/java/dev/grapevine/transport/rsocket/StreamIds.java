package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.frame.Lane;
import java.util.List;

/**
 * The RSocket stream ids of a link. The dialler opens all streams, in this order: one request-response for the
 * acceptor's hello, then one request-channel per lane. No other streams are opened.
 */
final class StreamIds {

    /** The data MIME type declared in SETUP, for the hello and all later payloads. */
    static final String MIME_TYPE = "application/vnd.grapevine";

    static final List<Lane> LANES = List.of(Lane.values());

    static final int CONNECTION = 0;

    static final int WELCOME = 1;

    private static final int FIRST_LANE = 3;

    private StreamIds() {}

    static int of(Lane lane) {
        return switch (lane) {
            case CONTROL -> FIRST_LANE;
            case CRITICAL -> FIRST_LANE + 2;
            case DATA -> FIRST_LANE + 4;
            case BULK -> FIRST_LANE + 6;
        };
    }

    /** Returns the index of a stream's lane, or -1 if the stream is not a lane. */
    static int laneOf(int stream) {
        int twice = stream - FIRST_LANE;
        return twice >= 0 && twice % 2 == 0 && twice / 2 < LANES.size() ? twice / 2 : -1;
    }
}
