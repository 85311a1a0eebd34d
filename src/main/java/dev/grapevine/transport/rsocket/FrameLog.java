package dev.grapevine.transport.rsocket;

import io.rsocket.plugins.DuplexConnectionInterceptor;
import io.rsocket.plugins.InterceptorRegistry;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the application's data out of RSocket-Java's frame log. That library dumps every frame of a connection if its
 * frame logger is at DEBUG, also if the level is only inherited from the root logger, and it has no switch.
 */
@NullMarked
final class FrameLog {

    static final String LOGGER = "io.rsocket.FrameLogger";

    private FrameLog() {}

    /** SLF4J does not show whether a level is inherited, except that this one is finer than its parent's. */
    static boolean isRequested() {
        Logger frames = LoggerFactory.getLogger(LOGGER);
        Logger parent = LoggerFactory.getLogger("io.rsocket");
        return (frames.isDebugEnabled() && !parent.isDebugEnabled())
                || (frames.isTraceEnabled() && !parent.isTraceEnabled());
    }

    /**
     * Attaches the dialler's streams, which are all the streams of a link, directly to the connection. The logging
     * decorator beneath them then sees only the SETUP frame, because nothing requests further frames from it.
     */
    static void skip(InterceptorRegistry interceptors, PeerConnection connection) {
        interceptors.forConnection(
                (type, decorated) -> type == DuplexConnectionInterceptor.Type.CLIENT ? connection : decorated);
    }
}
