package dev.grapevine.protocol;

import static dev.grapevine.internal.Arguments.check;

import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.membership.MembershipSettings;
import dev.grapevine.protocol.overlay.OverlaySettings;
import dev.grapevine.protocol.rumor.RumorSettings;
import dev.grapevine.protocol.tuning.TuningSettings;
import java.time.Duration;
import java.util.function.UnaryOperator;

/**
 * The protocol settings of a node.
 *
 * @param tickInterval the timer resolution, which bounds how late a deadline is noticed; default 50 ms. A node that is
 *     idle, or only publishes in a full mesh, ticks once per second or when a deadline is due.
 *     At most a quarter of {@code probeInterval}
 * @param joinQuiet the quiet time for batching join events; default 100 ms, and zero disables batching. The joins of a
 *     burst are emitted together once none has arrived for this time multiplied by the bit length of their number, and
 *     after at most 32 times this time
 * @param membership the settings of failure detection and membership gossip
 * @param overlay the settings of links
 * @param dissemination the settings of topics
 * @param antiEntropy the settings of replicated stores
 * @param rumors the settings for gossiping store writes beyond the direct links when the cluster is not a full mesh
 * @param tuning the adaptive tuning and bandwidth budgets of gossip and topic repair
 */
public record NodeSettings(
        Duration tickInterval,
        Duration joinQuiet,
        MembershipSettings membership,
        OverlaySettings overlay,
        DisseminationSettings dissemination,
        AntiEntropySettings antiEntropy,
        RumorSettings rumors,
        TuningSettings tuning) {

    /**
     * Validates the top-level settings and the constraints between settings.
     *
     * @throws IllegalArgumentException if {@code tickInterval} is not positive or exceeds a quarter of the probe
     *     interval (every tick would look like a local pause, and no member would be suspected); if the probe timeout
     *     is not shorter than the probe interval; if {@code joinQuiet} is negative; or if {@code retryMax} is less than
     *     {@code retryMin}
     */
    public NodeSettings {
        Duration probeInterval = membership.probeInterval();
        check(tickInterval.compareTo(Duration.ZERO) > 0, "tickInterval must be positive", tickInterval);
        check(!joinQuiet.isNegative(), "joinQuiet must not be negative", joinQuiet);
        check(
                tickInterval.multipliedBy(4).compareTo(probeInterval) <= 0,
                "tickInterval must be at most a quarter of probeInterval (" + probeInterval + ")",
                tickInterval);
        check(
                membership.probeTimeout().compareTo(probeInterval) < 0,
                "probeTimeout must be shorter than probeInterval (" + probeInterval + ")",
                membership.probeTimeout());
        check(
                overlay.retryMax().compareTo(overlay.retryMin()) >= 0,
                "retryMax must be at least retryMin (" + overlay.retryMin() + ")",
                overlay.retryMax());
    }

    private static final NodeSettings DEFAULT = new NodeSettings(
            Duration.ofMillis(50),
            Duration.ofMillis(100),
            MembershipSettings.defaults(),
            OverlaySettings.defaults(),
            DisseminationSettings.defaults(),
            AntiEntropySettings.defaults(),
            RumorSettings.defaults(),
            TuningSettings.defaults());

    /** {@return the default settings} */
    public static NodeSettings defaults() {
        return DEFAULT;
    }

    /**
     * Returns a copy with the given {@link #tickInterval()}.
     *
     * @param tickInterval the new value
     * @return the modified copy
     */
    public NodeSettings withTickInterval(Duration tickInterval) {
        return new NodeSettings(
                tickInterval, joinQuiet, membership, overlay, dissemination, antiEntropy, rumors, tuning);
    }

    /**
     * Returns a copy with the given {@link #joinQuiet()}.
     *
     * @param joinQuiet the new value
     * @return the modified copy
     * @throws IllegalArgumentException if it is negative
     */
    public NodeSettings withJoinQuiet(Duration joinQuiet) {
        return new NodeSettings(
                tickInterval, joinQuiet, membership, overlay, dissemination, antiEntropy, rumors, tuning);
    }

    /**
     * Returns a copy with modified {@link #membership()} settings.
     *
     * @param change receives the current settings and returns the new ones
     * @return the modified copy
     */
    public NodeSettings withMembership(UnaryOperator<MembershipSettings> change) {
        return new NodeSettings(
                tickInterval, joinQuiet, change.apply(membership), overlay, dissemination, antiEntropy, rumors, tuning);
    }

    /**
     * Returns a copy with modified {@link #overlay()} settings.
     *
     * @param change receives the current settings and returns the new ones
     * @return the modified copy
     */
    public NodeSettings withOverlay(UnaryOperator<OverlaySettings> change) {
        return new NodeSettings(
                tickInterval, joinQuiet, membership, change.apply(overlay), dissemination, antiEntropy, rumors, tuning);
    }

    /**
     * Returns a copy with modified {@link #dissemination()} settings.
     *
     * @param change receives the current settings and returns the new ones
     * @return the modified copy
     */
    public NodeSettings withDissemination(UnaryOperator<DisseminationSettings> change) {
        return new NodeSettings(
                tickInterval, joinQuiet, membership, overlay, change.apply(dissemination), antiEntropy, rumors, tuning);
    }

    /**
     * Returns a copy with modified {@link #antiEntropy()} settings.
     *
     * @param change receives the current settings and returns the new ones
     * @return the modified copy
     */
    public NodeSettings withAntiEntropy(UnaryOperator<AntiEntropySettings> change) {
        return new NodeSettings(
                tickInterval, joinQuiet, membership, overlay, dissemination, change.apply(antiEntropy), rumors, tuning);
    }

    /**
     * Returns a copy with modified {@link #rumors()} settings.
     *
     * @param change receives the current settings and returns the new ones
     * @return the modified copy
     */
    public NodeSettings withRumors(UnaryOperator<RumorSettings> change) {
        return new NodeSettings(
                tickInterval, joinQuiet, membership, overlay, dissemination, antiEntropy, change.apply(rumors), tuning);
    }

    /**
     * Returns a copy with modified {@link #tuning()} settings.
     *
     * @param change receives the current settings and returns the new ones
     * @return the modified copy
     */
    public NodeSettings withTuning(UnaryOperator<TuningSettings> change) {
        return new NodeSettings(
                tickInterval, joinQuiet, membership, overlay, dissemination, antiEntropy, rumors, change.apply(tuning));
    }
}
