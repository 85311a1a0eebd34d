package dev.grapevine.protocol.overlay;

import static dev.grapevine.internal.Arguments.atLeast;
import static dev.grapevine.internal.Arguments.positive;

import java.time.Duration;
import java.util.function.UnaryOperator;

/**
 * Settings for opening, keeping and re-establishing links.
 *
 * @param retryMin the initial backoff before a seed or lost member is redialled, doubled after each failure; default
 *     200 ms
 * @param retryMax the maximum backoff; default 10 s. Jitter shortens each backoff by up to half
 * @param maxDials the maximum number of concurrent dials; default 32
 * @param maxPeers the maximum number of other members in a full mesh; default 256. Above it the node switches to
 *     partial-view mode, until the number is an eighth below this limit. Use 64 for many members on one small machine
 * @param lostRetention how long dead members are still dialled, so that a healed partition merges; default 24 h
 * @param linkIdle the idle timeout of a link that neither side's views need; default 10 s. With more than
 *     {@code maxPeers} links, the timeout is 1 s for links that neither a quorum nor backpressure has used
 * @param views the HyParView settings for partial-view mode
 */
public record OverlaySettings(
        Duration retryMin,
        Duration retryMax,
        int maxDials,
        int maxPeers,
        Duration lostRetention,
        Duration linkIdle,
        ViewSettings views) {

    private static final OverlaySettings DEFAULT = new OverlaySettings(
            Duration.ofMillis(200),
            Duration.ofSeconds(10),
            32,
            256,
            Duration.ofHours(24),
            Duration.ofSeconds(10),
            ViewSettings.defaults());

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a duration or count is not positive
     */
    public OverlaySettings {
        positive(retryMin, "retryMin");
        positive(retryMax, "retryMax");
        atLeast(1, maxDials, "maxDials");
        atLeast(1, maxPeers, "maxPeers");
        positive(lostRetention, "lostRetention");
        positive(linkIdle, "linkIdle");
    }

    /** {@return the default settings} */
    public static OverlaySettings defaults() {
        return DEFAULT;
    }

    /**
     * Returns a copy with the given {@link #retryMin()}.
     *
     * @param retryMin the new value
     * @return the modified copy
     */
    public OverlaySettings withRetryMin(Duration retryMin) {
        return new OverlaySettings(retryMin, retryMax, maxDials, maxPeers, lostRetention, linkIdle, views);
    }

    /**
     * Returns a copy with the given {@link #retryMax()}.
     *
     * @param retryMax the new value
     * @return the modified copy
     */
    public OverlaySettings withRetryMax(Duration retryMax) {
        return new OverlaySettings(retryMin, retryMax, maxDials, maxPeers, lostRetention, linkIdle, views);
    }

    /**
     * Returns a copy with the given {@link #maxDials()}.
     *
     * @param maxDials the new value
     * @return the modified copy
     */
    public OverlaySettings withMaxDials(int maxDials) {
        return new OverlaySettings(retryMin, retryMax, maxDials, maxPeers, lostRetention, linkIdle, views);
    }

    /**
     * Returns a copy with the given {@link #maxPeers()}.
     *
     * @param maxPeers the new value
     * @return the modified copy
     */
    public OverlaySettings withMaxPeers(int maxPeers) {
        return new OverlaySettings(retryMin, retryMax, maxDials, maxPeers, lostRetention, linkIdle, views);
    }

    /**
     * Returns a copy with the given {@link #lostRetention()}.
     *
     * @param lostRetention the new value
     * @return the modified copy
     */
    public OverlaySettings withLostRetention(Duration lostRetention) {
        return new OverlaySettings(retryMin, retryMax, maxDials, maxPeers, lostRetention, linkIdle, views);
    }

    /**
     * Returns a copy with the given {@link #linkIdle()}.
     *
     * @param linkIdle the new value
     * @return the modified copy
     */
    public OverlaySettings withLinkIdle(Duration linkIdle) {
        return new OverlaySettings(retryMin, retryMax, maxDials, maxPeers, lostRetention, linkIdle, views);
    }

    /**
     * Returns a copy with modified {@link #views()}.
     *
     * @param change receives the current view settings and returns the new ones
     * @return the modified copy
     */
    public OverlaySettings withViews(UnaryOperator<ViewSettings> change) {
        return new OverlaySettings(
                retryMin, retryMax, maxDials, maxPeers, lostRetention, linkIdle, change.apply(views));
    }
}
