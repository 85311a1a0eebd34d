package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.transport.LinkLimits;
import io.netty.channel.Channel;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes an idle connection, and closes it if the peer stays silent. {@link KeepAliveTimer} supplies the ticks.
 *
 * <p>A probe and its answer are traffic in both directions, so one side is enough to send them. The dialler does, at
 * every second tick; the acceptor probes only if the dialler has not done so a tick later. On a busy link, the dialler
 * probes twice per silence timeout, because a stock RSocket server takes only KEEPALIVE frames as a sign of life.
 *
 * <p>Silence is counted in timer ticks of the local event loop rather than in elapsed time. No ticks occur while this
 * process is paused, so a local pause is not blamed on the peer.
 *
 * <p>By default an idle link carries one probe every 4 s, the least that lets a peer pause for 12 s and keep its links.
 *
 * <p>In a large cluster, an idle link <em>rests</em> for some ticks after it has received something: it sends no
 * probe, and its silence does not count. The peer needs no notice, because each side probes before it gives up. A link
 * with traffic does not rest until a keep-alive has shown that the traffic has ended.
 */
final class KeepAlive {

    private static final Logger LOG = LoggerFactory.getLogger(KeepAlive.class);

    /** More frames in about one interval than a probe of the failure detector and an idle digest together. */
    private static final int BUSY_FRAMES = 4;

    private final int maxSilentTicks;
    private final int ticksBeforeProbe;
    private final int maxTicksBetweenProbes;
    private final Channel channel;
    private final Runnable sendProbe;
    private final Consumer<LinkLoss> close;

    /** The number of whole intervals without inbound traffic, as of the latest tick. */
    private int silentTicks = -1;

    private long ticksSinceProbe;
    private int restedTicks;

    /** The frames in both directions, halved at each tick. */
    private int recentFrames;

    private boolean mayRest;

    /**
     * Creates a keep-alive.
     *
     * @param dialled whether this side opened the connection
     * @param channel the connection, for logging
     * @param sendProbe sends a probe that the peer must answer
     * @param close called when the silence timeout expires or a probe cannot be sent
     */
    KeepAlive(LinkLimits limits, boolean dialled, Channel channel, Runnable sendProbe, Consumer<LinkLoss> close) {
        long interval = limits.keepAliveInterval().toNanos();
        this.maxSilentTicks =
                (int) Math.min(Integer.MAX_VALUE, (limits.silenceTimeout().toNanos() + interval - 1) / interval);
        this.ticksBeforeProbe = dialled ? 1 : Math.min(2, maxSilentTicks - 1);
        this.maxTicksBetweenProbes = dialled ? maxSilentTicks / 2 : Integer.MAX_VALUE;
        this.channel = channel;
        this.sendProbe = sendProbe;
        this.close = close;
    }

    /** Records inbound traffic from the peer. */
    void heard() {
        silentTicks = -1;
        restedTicks = 0;
    }

    /** Records a frame of a lane, in either direction. */
    void carried() {
        recentFrames++;
    }

    /** Records a probe or its answer from the peer. */
    void confirmed() {
        mayRest = true;
    }

    /** Ends the rest until the next probe is answered. */
    void wake() {
        mayRest = false;
    }

    /** Returns whether two probes in a row are unanswered. */
    boolean isOverdue() {
        return silentTicks > ticksBeforeProbe;
    }

    /** Advances by one interval, given for how many an idle link rests. */
    void tick(int restTicks) {
        mayRest &= recentFrames < BUSY_FRAMES;
        recentFrames /= 2;
        if (mayRest && restedTicks < restTicks) {
            restedTicks++;
            return;
        }
        silentTicks++;
        ticksSinceProbe++;
        if (silentTicks >= maxSilentTicks) {
            close.accept(LinkLoss.SILENT);
        } else if (silentTicks >= ticksBeforeProbe || ticksSinceProbe >= maxTicksBetweenProbes) {
            ticksSinceProbe = 0;
            sendProbe();
        }
    }

    /** Catches all errors: an uncaught one would cancel the timer, and every silent peer would then appear alive. */
    private void sendProbe() {
        try {
            sendProbe.run();
        } catch (Throwable error) {
            LOG.error("Failed to send a keep-alive on {}; closing the connection", channel, error);
            close.accept(LinkLoss.LOCAL);
        }
    }
}
