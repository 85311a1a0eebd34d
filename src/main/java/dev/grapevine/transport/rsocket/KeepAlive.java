package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.transport.LinkLimits;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes an idle connection, and closes it if the peer stays silent.
 *
 * <p>Silence is counted in timer ticks of the local event loop rather than in elapsed time. No ticks occur while this
 * process is paused, so a local pause is not blamed on the peer.
 */
final class KeepAlive {

    private static final Logger LOG = LoggerFactory.getLogger(KeepAlive.class);

    private final long intervalNanos;
    private final int maxSilentTicks;
    private final Channel channel;
    private final Runnable sendProbe;
    private final Consumer<LinkLoss> close;
    private @Nullable Future<?> timer;
    private int silentTicks;

    /**
     * Creates a keep-alive that is not started yet.
     *
     * @param channel the connection, for its event loop and for logging
     * @param sendProbe sends a probe that the peer must answer
     * @param close called once when the silence timeout expires or a probe cannot be sent
     */
    KeepAlive(LinkLimits limits, Channel channel, Runnable sendProbe, Consumer<LinkLoss> close) {
        this.intervalNanos = limits.keepAliveInterval().toNanos();
        this.maxSilentTicks = (int)
                Math.min(Integer.MAX_VALUE, (limits.silenceTimeout().toNanos() + intervalNanos - 1) / intervalNanos);
        this.channel = channel;
        this.sendProbe = sendProbe;
        this.close = close;
    }

    void start() {
        timer = channel.eventLoop()
                .scheduleWithFixedDelay(this::tick, intervalNanos, intervalNanos, TimeUnit.NANOSECONDS);
    }

    void stop() {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    /** Records inbound traffic from the peer. */
    void heard() {
        silentTicks = -1;
    }

    private void tick() {
        silentTicks++;
        if (silentTicks >= maxSilentTicks) {
            end(LinkLoss.SILENT);
        } else if (silentTicks > 0) {
            sendProbe();
        }
    }

    /** Catches all errors: an uncaught one would only cancel the timer, and a silent peer would then appear alive. */
    private void sendProbe() {
        try {
            sendProbe.run();
        } catch (Throwable error) {
            LOG.error("Failed to send a keep-alive on {}; closing the connection", channel, error);
            end(LinkLoss.LOCAL);
        }
    }

    private void end(LinkLoss cause) {
        stop();
        close.accept(cause);
    }
}
