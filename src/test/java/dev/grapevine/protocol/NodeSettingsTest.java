package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.protocol.membership.MembershipSettings;
import dev.grapevine.protocol.overlay.OverlaySettings;
import dev.grapevine.protocol.overlay.ViewSettings;
import java.time.Duration;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Values with which a member would not do what it is for are refused, by name. */
class NodeSettingsTest {

    private static final Duration NONE = Duration.ZERO;

    private static void assertRefused(ThrowingCallable settings, String message) {
        assertThatIllegalArgumentException().isThrownBy(settings).withMessage(message);
    }

    private static NodeSettings probing(long interval, long timeout) {
        return NodeSettings.defaults().withMembership(swim -> swim.withProbeInterval(Duration.ofMillis(interval))
                .withProbeTimeout(Duration.ofMillis(timeout)));
    }

    @Test
    void ticksThatWouldLookLikePausesOfThisMemberAreRefused() {
        assertRefused(
                () -> probing(80, 40),
                "tickInterval must be at most a quarter of probeInterval (PT0.08S), but was PT0.05S");
        assertRefused(
                () -> NodeSettings.defaults().withTickInterval(Duration.ofMillis(251)),
                "tickInterval must be at most a quarter of probeInterval (PT1S), but was PT0.251S");
        assertThat(NodeSettings.defaults()
                        .withTickInterval(Duration.ofMillis(250))
                        .tickInterval())
                .isEqualTo(Duration.ofMillis(250));
        assertThat(probing(200, 199).membership().probeInterval()).isEqualTo(Duration.ofMillis(200));
    }

    @Test
    void valuesThatDoNotFitTogetherAreRefused() {
        NodeSettings defaults = NodeSettings.defaults();
        assertRefused(
                () -> probing(500, 500), "probeTimeout must be shorter than probeInterval (PT0.5S), but was PT0.5S");
        assertRefused(
                () -> defaults.withOverlay(overlay -> overlay.withRetryMin(Duration.ofSeconds(11))),
                "retryMax must be at least retryMin (PT11S), but was PT10S");
        assertRefused(() -> defaults.withTickInterval(NONE), "tickInterval must be positive, but was PT0S");
        assertRefused(
                () -> defaults.withJoinQuiet(Duration.ofNanos(-1)),
                "joinQuiet must not be negative, but was PT-0.000000001S");
    }

    @Test
    void timesAndCountsOfMembershipThatAreNotPositiveAreRefused() {
        MembershipSettings swim = MembershipSettings.defaults();
        assertRefused(() -> swim.withProbeInterval(NONE), "probeInterval must be positive, but was PT0S");
        assertRefused(() -> swim.withProbeTimeout(NONE), "probeTimeout must be positive, but was PT0S");
        assertRefused(() -> swim.withIndirectProbes(-1), "indirectProbes must be at least 0, but was -1");
        assertRefused(() -> swim.withSuspicionMultiplier(0), "suspicionMultiplier must be at least 1, but was 0");
        assertRefused(() -> swim.withSuspicionMaxMultiplier(0), "suspicionMaxMultiplier must be at least 1, but was 0");
        assertRefused(() -> swim.withRetransmitMultiplier(0), "retransmitMultiplier must be at least 1, but was 0");
        assertRefused(() -> swim.withGossipInterval(NONE), "gossipInterval must be positive, but was PT0S");
        assertRefused(() -> swim.withGossipFanout(0), "gossipFanout must be at least 1, but was 0");
        assertRefused(() -> swim.withSyncInterval(NONE), "syncInterval must be positive, but was PT0S");
        assertRefused(() -> swim.withDeadRetention(NONE), "deadRetention must be positive, but was PT0S");
        assertRefused(() -> swim.withLeaveTimeout(NONE), "leaveTimeout must be positive, but was PT0S");
        assertRefused(() -> swim.withMaxMembers(0), "maxMembers must be at least 1, but was 0");
        assertThat(swim.withIndirectProbes(0).indirectProbes()).isZero();
    }

    @Test
    void timesAndCountsOfLinksThatAreNotPositiveAreRefused() {
        OverlaySettings overlay = OverlaySettings.defaults();
        assertRefused(() -> overlay.withRetryMin(NONE), "retryMin must be positive, but was PT0S");
        assertRefused(() -> overlay.withRetryMax(NONE), "retryMax must be positive, but was PT0S");
        assertRefused(() -> overlay.withMaxDials(0), "maxDials must be at least 1, but was 0");
        assertRefused(() -> overlay.withMaxPeers(0), "maxPeers must be at least 1, but was 0");
        assertRefused(() -> overlay.withLostRetention(NONE), "lostRetention must be positive, but was PT0S");
        assertRefused(() -> overlay.withLinkIdle(NONE), "linkIdle must be positive, but was PT0S");
    }

    @Test
    void viewsAndWalksBeyondTheirBoundsAreRefused() {
        ViewSettings views = ViewSettings.defaults();
        assertRefused(() -> views.withViews(0, 30), "activeView must be at least 1, but was 0");
        assertRefused(() -> views.withViews(5, 0), "passiveView must be at least 1, but was 0");
        assertRefused(() -> views.withWalks(16, 3), "activeWalk must be at most 15, but was 16");
        assertRefused(() -> views.withWalks(6, 7), "passiveWalk must be at most 6, but was 7");
        assertRefused(() -> views.withShuffleInterval(NONE), "shuffleInterval must be positive, but was PT0S");
        assertRefused(() -> views.withRenewInterval(NONE), "renewInterval must be positive, but was PT0S");
    }
}
