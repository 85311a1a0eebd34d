package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.step.Capability;
import dev.grapevine.protocol.step.PeerCapabilities;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbours;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which peers were running before this member, and so receive what it published before it had any link.
 *
 * <p>Epochs answer that only as well as wall clocks agree. A new member therefore adds its uptime to the digests for
 * its first peers, and a receiver with a longer uptime reads its streams from the beginning.
 */
public final class StartOrderResolver {

    private final Origin self;
    private final Neighbours neighbours;
    private final PeerCapabilities capabilities;
    private final LongSupplier uptimeNanos;

    /** First peers that are younger by epoch and later ones that are older, with the uptime at which each was met. */
    private final Map<Origin, Long> undecided = new HashMap<>();

    public StartOrderResolver(
            Origin self, Neighbours neighbours, PeerCapabilities capabilities, LongSupplier uptimeNanos) {
        this.self = self;
        this.neighbours = neighbours;
        this.capabilities = capabilities;
        this.uptimeNanos = uptimeNanos;
    }

    /** Registers a member, and returns whether its epoch shows that it was running when this one joined. */
    public boolean meet(Origin member, long now) {
        if (!neighbours.isJoining(now)) {
            return false;
        }
        if (member.epoch() < self.epoch()) {
            return true;
        }
        undecided.putIfAbsent(member, uptimeNanos.getAsLong());
        return false;
    }

    /**
     * Registers a member that this one first meets after its own join, perhaps because a partition hid it.
     *
     * @return when it started according to its epoch, in local nanoseconds, or null if that was before this member
     */
    public @Nullable Long meetLater(Origin member, Time now) {
        if (member.epoch() < self.epoch()) {
            undecided.put(member, uptimeNanos.getAsLong());
        }
        long age = Math.max(0, now.wallMillis() - member.epoch());
        return age <= uptimeMillis() ? now.nanos() - age * 1_000_000 : null;
    }

    /** Returns the uptime to send in a digest for this peer, or 0 for none. */
    long uptimeMillisFor(Origin peer) {
        return undecided.containsKey(peer) && capabilities.supports(peer, Capability.UPTIME)
                ? Math.max(1, uptimeMillis())
                : 0;
    }

    /** Moves the start of the sender's streams to their beginning if the sender started after this member. */
    public StreamDigest resolve(Origin sender, StreamDigest digest) {
        if (digest.uptimeMillis() == 0 || digest.uptimeMillis() >= uptimeMillis()) {
            return digest;
        }
        return new StreamDigest(digest.streams().stream()
                .map(state -> state.origin().equals(sender) ? fromBeginning(state) : state)
                .toList());
    }

    private static StreamState fromBeginning(StreamState state) {
        return new StreamState(
                state.origin(),
                state.topic(),
                state.begin(),
                state.retained(),
                state.last(),
                state.begin(),
                state.way());
    }

    private long uptimeMillis() {
        return uptimeNanos.getAsLong() / 1_000_000;
    }

    public void tick() {
        undecided.values().removeIf(metAt -> uptimeNanos.getAsLong() - metAt > Limits.STARTS_NANOS);
    }
}
