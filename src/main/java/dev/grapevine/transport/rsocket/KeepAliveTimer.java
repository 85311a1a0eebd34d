package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.peer.IdleBudget;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Ticks the {@link KeepAlive} of all links of a node together, so that the event loop wakes once per interval however
 * many links it has. Runs only while there are links. Confined to the event loop.
 *
 * <p>Idle links rest according to the {@link IdleBudget}. When several links stop answering, all are probed once, so
 * that a partition does not go unnoticed for the length of a rest.
 */
final class KeepAliveTimer {

    private static final int OVERDUE_LINKS = 3;

    private final ScheduledExecutorService eventLoop;
    private final long intervalNanos;
    private final IntSupplier otherMembers;
    private final Set<KeepAlive> links = new LinkedHashSet<>();
    private @Nullable Future<?> timer;
    private boolean suspectsPartition;

    KeepAliveTimer(ScheduledExecutorService eventLoop, Duration interval, IntSupplier otherMembers) {
        this.otherMembers = otherMembers;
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

    /** Without a rest, a probe follows at every second tick. */
    static int restTicks(int otherMembers) {
        return 2 * (IdleBudget.stretch(otherMembers) - 1);
    }

    private void tick() {
        int restTicks = restTicks(otherMembers.getAsInt());
        int overdue = 0;
        for (KeepAlive link : List.copyOf(links)) { // a tick may close its connection
            link.tick(restTicks);
            overdue += link.isOverdue() ? 1 : 0;
        }
        if (overdue >= OVERDUE_LINKS && !suspectsPartition) {
            links.forEach(KeepAlive::wake);
        }
        suspectsPartition = overdue >= OVERDUE_LINKS;
    }
}
