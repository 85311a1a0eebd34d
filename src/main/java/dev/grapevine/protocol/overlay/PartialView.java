package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.OverlayFrame;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The links of a member in a cluster too large for a full mesh. Whom it holds as neighbours is {@link HyParView}'s; here is
 * what that means for links and dials, and what other links there are: on demand, to the lost, and those of the mesh that
 * there was.
 *
 * <p>A link that serves neither side's views, such as one that a probe needed, is released once it was idle for a while.
 * Bounded: such links go sooner beyond {@link OverlaySettings#maxPeers}; {@value #MAX_ASKED} links are opened on demand at a
 * time, further wishes are not heard.
 */
final class PartialView {

    /** Most dials on demand under way at a time. */
    static final int MAX_ASKED = 32;

    /** How long a link that serves no view lives even beyond the bound, so that its peer can hear what is told first. */
    private static final long MIN_IDLE_NANOS = 1_000_000_000L;

    /** How long the peer is given to close a link that was released. */
    private static final long CLOSE_NANOS = 1_000_000_000L;

    /** Many have returned when it is this part of all, */
    private static final int MANY_RETURNED = 8;

    /** within this time; */
    private static final long RETURN_NANOS = 10_000_000_000L;

    /** then somebody is drawn from all within this one. */
    private static final long RENEWAL_NANOS = 1_000_000_000L;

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
    private boolean active;
    private long nextLost;
    private int returned;
    private long returnedSince;

    PartialView(
            Origin self,
            OverlaySettings settings,
            DialBackoff backoff,
            RandomGenerator random,
            RemoteMembers present,
            OpenLinks links,
            DialTargets targets,
            LostMembers lost) {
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

    /** There are too many for a full mesh. */
    void enter(long now, Effects out) {
        active = true;
        nextLost = now + backoff.slow();
        links.all().forEach(link -> link.usedAt = now);
        views.enter(now, viewEffects(now, out));
    }

    /** There are few enough for a full mesh again, in which everybody linked is a neighbour. */
    void leave(Effects out) {
        active = false;
        end();
        links.select(link -> true).forEach(link -> neighbours.up(link.origin(), out));
    }

    /** Nobody is chosen any more. Who is a neighbour remains one as long as the link is open. */
    void end() {
        views.leave();
        for (DialTarget target : targets.all()) {
            target.candidate = null;
            target.asked = false;
        }
    }

    /** By how much what each member does now and then is stretched, so that one address is not dialled by ever more. */
    long stretch() {
        return active && !links.isEmpty() ? Math.max(1, present.size() / settings.maxPeers()) : 1;
    }

    void linkUp(OpenLink link, long now, Effects out) {
        neighbours.linkUp(link.origin(), !active, out);
        views.linkUp(link.origin(), now, viewEffects(now, out));
    }

    /** A link is gone, or about to close. */
    void linkDown(Origin peer, long now, Effects out) {
        views.linkDown(peer, now, viewEffects(now, out));
        neighbours.down(peer, out);
    }

    /** Whoever was to become a neighbour could not be reached. */
    void unreachable(Origin member, long now, Effects out) {
        views.unreachable(member, now, viewEffects(now, out));
    }

    void receive(OpenLink link, OverlayFrame frame, long now, Effects out) {
        link.usedAt = now;
        views.receive(link.origin(), frame, now, viewEffects(now, out));
    }

    /** A member is present no longer; the views hear of it when the step's changes are all there. */
    void gone(Origin member) {
        gone.add(member);
    }

    /**
     * A member that was lost is present again. Where it is so of many, a split has healed, and each side holds only its own
     * until members are drawn from all.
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

    /** Opens a link to a member for a moment; true if it is to be dialled. */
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

    /** What is due now and then: a shuffle, a dial of somebody lost, the end of links that serve nobody. */
    void sweep(long now, Effects out) {
        for (OpenLink link : links.released()) {
            if (now - link.releasedAt >= CLOSE_NANOS) {
                link.releasedAt = now;
                out.add(new Effect.Close(link.origin()));
            }
        }
        views.tick(now, viewEffects(now, out));
        if (active) {
            seekLost(now);
            releaseIdle(now, out);
        }
    }

    /** What the views say, with their neighbours as those of this member. */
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
        if (active) {
            neighbours.down(peer, out);
        }
    }

    /** One of the lost at a time, any of them: whoever finds one finds its whole side. */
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

    /** But not the only links that there are. */
    private void releaseIdle(long now, Effects out) {
        if (views.size() == 0) {
            return;
        }
        List<OpenLink> unused = links.select(link -> !views.needs(link.origin()));
        unused.sort((one, other) -> Long.signum(one.usedAt - other.usedAt));
        int surplus = links.select(link -> true).size() - settings.maxPeers();
        for (OpenLink link : unused) {
            long idle = surplus-- > 0 ? MIN_IDLE_NANOS : settings.linkIdle().toNanos();
            if (now - link.usedAt >= idle) {
                release(link, now, out);
            }
        }
    }

    /** Gives a link up; the peer is told, and closes it. */
    private void release(OpenLink link, long now, Effects out) {
        links.release(link, now);
        neighbours.down(link.origin(), out);
        out.add(new Effect.Send(link.origin(), Lane.CONTROL, new OverlayFrame.Release()));
    }
}
