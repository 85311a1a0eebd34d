package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.OverlayFrame;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Phase;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Manages links in partial-view mode. {@link HyParView} selects the neighbours. This class turns its decisions into
 * links and dials, and manages all other links: those opened on demand, those to lost members, and those left from the
 * full mesh.
 *
 * <p>A link that neither side's views need, such as one opened for a probe, is released after an idle timeout, or
 * sooner if there are more than {@link OverlaySettings#maxPeers} links and it is not {@linkplain OnDemandLinks kept}.
 * At most {@value #MAX_ASKED} on-demand dials are
 * in flight; further requests are ignored.
 */
final class PartialView {

    /** The maximum number of on-demand dials in flight. Further members are not dialled. */
    static final int MAX_ASKED = 32;

    /** The idle timeout when there are too many links. It lets the peer receive the initial frames. */
    private static final long MIN_IDLE_NANOS = 1_000_000_000L;

    /** The time that the peer has to close a released link. */
    private static final long CLOSE_NANOS = 1_000_000_000L;

    /** A partition counts as healed when the cluster size divided by this many lost members have returned. */
    private static final int MANY_RETURNED = 8;

    /** The window in which returning members are counted. */
    private static final long RETURN_NANOS = 10_000_000_000L;

    /** The maximum delay of the renewal after a healed partition. */
    private static final long RENEWAL_NANOS = 1_000_000_000L;

    private final ClusterView cluster;
    private final OverlaySettings settings;
    private final DialBackoff backoff;
    private final RandomGenerator random;
    private final RemoteMembers present;
    private final OpenLinks links;
    private final DialTargets targets;
    private final LostMembers lost;
    private final HyParView views;
    private final NeighbourTracker neighbours = new NeighbourTracker();
    private final List<Origin> gone = new ArrayList<>();
    /** The most links that are opened or kept on demand. */
    int maxLinks = Integer.MAX_VALUE;

    /** The dials for which unused links make room. */
    int queuedDials;

    private boolean active;
    private long enteredAt;
    private long nextLost;
    private int returned;
    private long returnedSince;

    PartialView(
            Origin self,
            ClusterView cluster,
            OverlaySettings settings,
            DialBackoff backoff,
            RandomGenerator random,
            RemoteMembers present,
            OpenLinks links,
            DialTargets targets,
            LostMembers lost) {
        this.cluster = cluster;
        this.settings = settings;
        this.backoff = backoff;
        this.random = random;
        this.present = present;
        this.links = links;
        this.targets = targets;
        this.lost = lost;
        this.views = new HyParView(
                self, settings.views(), backoff, new NodeViewContext(present, links, targets, random), random);
    }

    boolean isActive() {
        return active;
    }

    boolean isLeaving() {
        return cluster.hasReached(Phase.LEAVING);
    }

    boolean hasLeft() {
        return cluster.hasReached(Phase.LEFT);
    }

    /** Returns whether the views need the link to a peer. */
    boolean needs(Origin peer) {
        return views.needs(peer);
    }

    /** Enters partial-view mode. */
    void enter(long now, Effects out) {
        out.add(new Effect.ModeChanged(true, present.size(), settings.maxPeers()));
        active = true;
        enteredAt = now;
        nextLost = now + backoff.slow();
        links.all().forEach(link -> link.usedAt = now);
        if (!hasLeft()) {
            views.enter(now, viewEffects(now, out));
        }
    }

    /** Returns to the full mesh, in which every linked peer is a neighbour. */
    void leave(Effects out) {
        out.add(new Effect.ModeChanged(false, present.size(), settings.maxPeers()));
        active = false;
        end();
        links.select(link -> true).forEach(link -> neighbours.up(link.origin(), out));
    }

    /**
     * Keeps a member that has left linked with enough of those that remain. No view holds it any more, so it treats
     * them as neighbours without asking.
     */
    void replaceNeighbours(long now, Effects out) {
        if (!hasLeft() || !active) {
            return;
        }
        List<OpenLink> remaining = links.select(link -> present.contains(link.origin()));
        remaining.forEach(link -> neighbours.up(link.origin(), out));
        int wanted = Math.min(settings.views().activeView(), present.size());
        for (int missing = wanted - remaining.size() - targets.asked(); missing > 0; missing--) {
            Member member = present.random(random);
            if (targets.isFree(member.address(), now)) {
                reach(member, now);
            }
        }
    }

    /** Stops seeking neighbours. Existing neighbours remain as long as their links are open. */
    void end() {
        views.leave();
        for (DialTarget target : targets.all()) {
            target.candidate = null;
            target.asked = false;
        }
    }

    /**
     * Returns the factor for periodic dial intervals that keeps the load on one address constant as the cluster grows.
     */
    long stretch() {
        return active && !links.isEmpty() ? Math.max(1, present.size() / settings.maxPeers()) : 1;
    }

    void linkUp(OpenLink link, long now, Effects out) {
        neighbours.linkUp(link.origin(), !active, out);
        views.linkUp(link.origin(), now, viewEffects(now, out));
    }

    /** Handles a link that is lost or about to close. */
    void linkDown(Origin peer, long now, Effects out) {
        views.linkDown(peer, now, viewEffects(now, out));
        neighbours.down(peer, out);
    }

    /** Handles a failed dial of a neighbour candidate. */
    void unreachable(Origin member, long now, Effects out) {
        views.unreachable(member, now, viewEffects(now, out));
    }

    void receive(OpenLink link, OverlayFrame frame, long now, Effects out) {
        link.usedAt = now;
        views.receive(link.origin(), frame, now, viewEffects(now, out));
    }

    /** Handles a peer's request to keep a link for its calls. */
    void kept(OpenLink link, long now, Effects out) {
        link.keptAt = now;
        link.usedAt = now;
        views.kept(link.origin(), out);
    }

    /** Records the removal of a member. The views are updated in {@link #settle}, once the batch is complete. */
    void gone(Origin member) {
        gone.add(member);
    }

    /**
     * Counts a lost member that is present again, or may have been replaced. If many return, a partition has healed, and an early renewal connects
     * the two sides, whose views contain only their own members.
     */
    void returned(long now) {
        if (now - returnedSince > RETURN_NANOS) {
            returnedSince = now;
            returned = 0;
        }
        if (++returned >= present.size() / MANY_RETURNED) {
            returned = 0;
            views.renewWithin(RENEWAL_NANOS, now);
        }
    }

    void settle(long now, Effects out) {
        for (Origin member : gone) {
            if (!present.contains(member)) {
                views.gone(member, now, viewEffects(now, out));
            }
        }
        gone.clear();
    }

    /** Requests a temporary link to a member. Returns true if it needs a dial. */
    boolean reach(Member member, long now) {
        OpenLink link = links.get(member.origin());
        if (link != null) {
            link.usedAt = now;
            return false;
        }
        if (!active || !present.contains(member.origin()) || targets.asked() >= MAX_ASKED) {
            return false;
        }
        DialTarget target = targets.of(member, now);
        target.asked = true;
        target.notBefore = now;
        return true;
    }

    /** Returns whether a request for a neighbour is in flight, or due within a second of the given time. */
    boolean isBusy(long time) {
        return views.isSeeking(time + MIN_IDLE_NANOS);
    }

    /** Runs the periodic work: that of the views, dials of lost members, and the release of unused links. */
    void sweep(long now, Effects out) {
        for (OpenLink link : links.released()) {
            if (now - link.releasedAt >= CLOSE_NANOS) {
                link.releasedAt = now;
                out.add(new Effect.Close(link.origin()));
            }
        }
        if (hasLeft()) {
            return;
        }
        views.tick(now, viewEffects(now, out));
        if (active) {
            seekLost(now);
            releaseIdle(now, out);
        }
    }

    /** Returns a sink for HyParView's effects that routes neighbour changes through the {@link NeighbourTracker}. */
    private Effects viewEffects(long now, Effects out) {
        return effect -> {
            if (effect instanceof Effect.NeighbourUp up) {
                neighbours.up(up.peer(), out);
            } else if (effect instanceof Effect.NeighbourDown down) {
                dropNeighbour(down.peer(), now, out);
            } else {
                out.add(effect);
            }
        };
    }

    private void dropNeighbour(Origin peer, long now, Effects out) {
        OpenLink link = links.get(peer);
        if (link != null) {
            link.usedAt = now;
        }
        if (active && (link == null || !link.isDeparting)) {
            neighbours.down(peer, out);
        }
    }

    /** Makes a peer that has left a neighbour outside the views, so that what it still publishes is forwarded. */
    void departing(Origin peer, Effects out) {
        OpenLink link = links.get(peer);
        if (link != null && !link.released) {
            link.isDeparting = true;
            neighbours.up(peer, out);
        }
    }

    /** Dials one random lost member at a time. One is enough to find its whole side of a partition. */
    private void seekLost(long now) {
        List<Address> addresses = now - nextLost >= 0 ? lost.addresses() : List.of();
        if (addresses.isEmpty()) {
            return;
        }
        nextLost = now + backoff.slow() * stretch();
        Address address = addresses.get(random.nextInt(addresses.size()));
        if (targets.isFree(address, now) && !links.isLinkedAt(address)) {
            targets.at(address, now).asked = true;
        }
    }

    /**
     * Releases idle links, unless the node has no neighbours and they are its only links. A member that has left needs
     * its links until it stops.
     */
    private void releaseIdle(long now, Effects out) {
        if (views.size() == 0) {
            return;
        }
        List<OpenLink> unused = links.select(link -> !link.isDeparting && !views.needs(link.origin()));
        unused.sort((one, other) -> Long.signum(one.usedAt - other.usedAt));
        int open = links.select(link -> true).size() + queuedDials;
        long linkIdle = settings.linkIdle().toNanos();
        for (OpenLink link : unused) {
            if (now - enteredAt >= linkIdle) {
                neighbours.down(link.origin(), out); // a link of the mesh may stay in use, and is then never released
            }
            boolean isKeptOnDemand = link.keptAt != null && now - link.keptAt < linkIdle && open <= maxLinks;
            if (isKeptOnDemand) {
                continue;
            }
            long idle = open-- > Math.min(settings.maxPeers(), maxLinks) ? MIN_IDLE_NANOS : linkIdle;
            if (now - link.usedAt >= idle) {
                release(link, now, out);
            }
        }
    }

    /** Releases a link. The peer is notified and closes it. */
    private void release(OpenLink link, long now, Effects out) {
        links.release(link, now);
        neighbours.down(link.origin(), out);
        out.add(new Effect.Send(link.origin(), Lane.CONTROL, new OverlayFrame.Release()));
    }
}
