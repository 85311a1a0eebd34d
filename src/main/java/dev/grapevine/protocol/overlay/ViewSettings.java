package dev.grapevine.protocol.overlay;

import static dev.grapevine.internal.Arguments.between;
import static dev.grapevine.internal.Arguments.positive;

import dev.grapevine.protocol.frame.OverlayFrame;
import java.time.Duration;

/**
 * HyParView settings for partial-view mode, which applies when the cluster is too large for a full mesh. The defaults
 * are those of the paper (DSN 2007, section 5.1), except for the view sizes. The paper uses an active view of log10 n +
 * 1, which is 5 for 10,000 members, and a passive view six times as large. Here the active view also carries membership
 * gossip and failure detection. With fewer than about 10 neighbours, those are slower than with peers sampled from the
 * whole cluster.
 *
 * @param activeView the maximum number of neighbours, which is a symmetric relation; default 10. From 5 on, a node
 *     that lacks only one advertises the slot instead of dialling
 * @param passiveView the number of members kept as replacements for neighbours; default 60
 * @param activeWalk the number of hops of a join before a node accepts the new member as a neighbour (ARWL);
 *     default 6. From 1 to 15
 * @param passiveWalk the number of remaining hops at which a join is added to a passive view (PRWL); default 3.
 *     From 1 to {@code activeWalk}
 * @param shuffleInterval the interval at which a node redraws its passive view from the member table; default 30 s,
 *     shortened by up to half by jitter
 * @param renewInterval the interval at which a node asks a random present member to become a neighbour even if its view
 *     is full, evicting another; default 5 min, shortened by up to a quarter by jitter. This addition to the paper
 *     reconnects closed components of the overlay, such as the two sides of a healed partition
 */
public record ViewSettings(
        int activeView,
        int passiveView,
        int activeWalk,
        int passiveWalk,
        Duration shuffleInterval,
        Duration renewInterval) {

    private static final ViewSettings DEFAULT =
            new ViewSettings(10, 60, 6, 3, Duration.ofSeconds(30), Duration.ofMinutes(5));

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a view size or interval is not positive, a walk length is not between 1 and
     *     {@link OverlayFrame#MAX_STEPS} - 1, or the passive walk is longer than the active walk
     */
    public ViewSettings {
        between(1, activeView, Integer.MAX_VALUE, "activeView");
        between(1, passiveView, Integer.MAX_VALUE, "passiveView");
        between(1, activeWalk, OverlayFrame.MAX_STEPS - 1, "activeWalk");
        between(1, passiveWalk, activeWalk, "passiveWalk");
        positive(shuffleInterval, "shuffleInterval");
        positive(renewInterval, "renewInterval");
    }

    /** {@return the default settings} */
    public static ViewSettings defaults() {
        return DEFAULT;
    }

    /**
     * Returns a copy with the given view sizes.
     *
     * @param activeView the new {@link #activeView()}
     * @param passiveView the new {@link #passiveView()}
     * @return the modified copy
     */
    public ViewSettings withViews(int activeView, int passiveView) {
        return new ViewSettings(activeView, passiveView, activeWalk, passiveWalk, shuffleInterval, renewInterval);
    }

    /**
     * Returns a copy with the given random walk lengths.
     *
     * @param activeWalk the new {@link #activeWalk()}
     * @param passiveWalk the new {@link #passiveWalk()}
     * @return the modified copy
     */
    public ViewSettings withWalks(int activeWalk, int passiveWalk) {
        return new ViewSettings(activeView, passiveView, activeWalk, passiveWalk, shuffleInterval, renewInterval);
    }

    /**
     * Returns a copy with the given {@link #shuffleInterval()}.
     *
     * @param shuffleInterval the new value
     * @return the modified copy
     */
    public ViewSettings withShuffleInterval(Duration shuffleInterval) {
        return new ViewSettings(activeView, passiveView, activeWalk, passiveWalk, shuffleInterval, renewInterval);
    }

    /**
     * Returns a copy with the given {@link #renewInterval()}.
     *
     * @param renewInterval the new value
     * @return the modified copy
     */
    public ViewSettings withRenewInterval(Duration renewInterval) {
        return new ViewSettings(activeView, passiveView, activeWalk, passiveWalk, shuffleInterval, renewInterval);
    }
}
