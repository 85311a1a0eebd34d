package dev.grapevine.transport.rsocket;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Ticks the {@link KeepAlive} of all links of a node together, so that the event loop wakes once per interval however
 * many links it has. Runs only while there are links. Confined to the event loop.
 */
final class KeepAliveTimer {

    private final ScheduledExecutorService eventLoop;
    private final long intervalNanos;
    private final Set<KeepAlive> links = new LinkedHashSet<>();
    private @Nullable Future<?> timer;

    KeepAliveTimer(ScheduledExecutorService eventLoop, Duration interval) {
        this.eventLoop = eventLoop;
        this.intervalNanos = interval.toNanos();
    }

    /** Ticks a connection until it has closed. */
    void add(PeerConnection connection) {
        if (timer == null) {
            timer = eventLoop.scheduleWithFixedDelay(this::tick, intervalNanos, intervalNanos, TimeUnit.NANOSECONDS);
        }
        links.add(connection.keepAlive());
        connection.end().then(() -> remove(connection.keepAlive()));
    }

    private void remove(KeepAlive link) {
        links.remove(link);
        if (links.isEmpty() && timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }

    private void tick() {
        List.copyOf(links).forEach(KeepAlive::tick); // a tick may close its connection
    }
}
