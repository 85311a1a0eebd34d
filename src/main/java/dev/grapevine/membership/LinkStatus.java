package dev.grapevine.membership;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A snapshot of the link to one peer. */
public final class LinkStatus {

    private final Member peer;
    private final LinkState state;
    private final @Nullable Duration roundTrip;
    private final long backlogBytes;

    /**
     * Creates a snapshot.
     *
     * @param peer the member at the other end
     * @param state the link's health
     * @param roundTrip the latest round-trip time, or null if none was measured
     * @param backlogBytes the bytes that wait to be sent
     */
    public LinkStatus(Member peer, LinkState state, @Nullable Duration roundTrip, long backlogBytes) {
        this.peer = Objects.requireNonNull(peer, "peer");
        this.state = Objects.requireNonNull(state, "state");
        this.roundTrip = roundTrip;
        this.backlogBytes = backlogBytes;
    }

    /** {@return the member at the other end} */
    public Member peer() {
        return peer;
    }

    /** {@return the link's health} */
    public LinkState state() {
        return state;
    }

    /** {@return the round-trip time of the latest answered ping, including queues; empty before the first} */
    public Optional<Duration> roundTrip() {
        return Optional.ofNullable(roundTrip);
    }

    /** {@return the bytes in the link's outboxes, without what the peer has yet to request again} */
    public long backlogBytes() {
        return backlogBytes;
    }

    @Override
    public String toString() {
        return peer.name() + " " + state + " (round trip "
                + (roundTrip == null ? "unknown" : roundTrip.toMillis() + " ms") + ", backlog " + backlogBytes
                + " bytes)";
    }
}
