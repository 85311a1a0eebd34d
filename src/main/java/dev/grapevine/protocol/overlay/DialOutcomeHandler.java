package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.LinkLoss;
import org.jspecify.annotations.Nullable;

/** Records the outcome of dials and links, and schedules the next dial of the same address accordingly. */
final class DialOutcomeHandler {

    /** The lifetime from which a link counts as stable. */
    private final long lasting;

    private final DialBackoff backoff;
    private final RemoteMembers present;
    private final OpenLinks links;
    private final DialTargets targets;
    private final LostMembers lost;
    private final PartialView view;

    DialOutcomeHandler(
            long lasting,
            DialBackoff backoff,
            RemoteMembers present,
            OpenLinks links,
            DialTargets targets,
            LostMembers lost,
            PartialView view) {
        this.lasting = lasting;
        this.backoff = backoff;
        this.present = present;
        this.links = links;
        this.targets = targets;
        this.lost = lost;
        this.view = view;
    }

    /** Handles a new link. */
    void succeeded(Member peer, @Nullable Address dialled, long now, Effects out) {
        DialTarget target = targets.get(peer.address());
        if (target != null) {
            reached(target, peer, now, out);
            target.superseding = false;
            target.aliasHits = 0;
            // A new epoch at the address starts with a clean history.
            target.shortLinks = peer.origin().equals(target.lastPeer) ? target.shortLinks : 0;
            target.lastPeer = peer.origin();
        }
        DialTarget alias = dialled == null || dialled.equals(peer.address()) ? null : targets.get(dialled);
        if (alias != null) {
            reached(alias, peer, now, out);
            recordAlias(alias, now);
        }
    }

    private void reached(DialTarget target, Member peer, long now, Effects out) {
        Origin wanted = target.candidate;
        target.reached();
        if (wanted != null && !wanted.equals(peer.origin())) {
            view.unreachable(wanted, now, out); // a different member answered
        }
    }

    /** Handles a lost link, which has already been removed from the open links. */
    void ended(OpenLink link, LinkLoss cause, long now) {
        DialTarget target = view.isActive() ? targets.get(link.address()) : targets.at(link.address(), now);
        if (!link.released) {
            lost(link, cause, now);
        } else if (target != null) {
            long turn = now + backoff.slow();
            target.notBefore = turn - target.notBefore > 0 ? turn : target.notBefore;
        }
        targets.seekSeedsAgain(target, links.isEmpty(), backoff, now);
        if (!present.contains(link.origin())) {
            targets.expectRestart(link.address(), backoff, now);
        }
    }

    private void lost(OpenLink link, LinkLoss cause, long now) {
        if (view.isActive() && !present.contains(link.origin())) {
            return;
        }
        DialTarget target = targets.at(link.address(), now);
        target.shortLinks = now - link.since >= lasting ? 0 : target.shortLinks + 1;
        boolean immediately = cause != LinkLoss.LOCAL && target.shortLinks <= 1;
        target.notBefore = now + (immediately ? 0 : backoff.exponential(target.shortLinks));
        if (view.isActive() && immediately) {
            target.asked = true;
        }
    }

    /** Handles a failed dial. Returns false if the address is not a target. */
    boolean failed(Address address, DialFailure cause, String detail, long now, Effects out) {
        DialTarget target = targets.get(address);
        if (target == null) {
            return false;
        }
        target.dialling = false;
        target.refusal = isRefusal(cause) ? detail + " (" + cause + ")" : null;
        target.starting = cause == DialFailure.NOT_READY;
        target.answeredByForeigner(cause == DialFailure.FOREIGN_CLUSTER, now);
        target.self = cause == DialFailure.SELF;
        target.timedOut = cause == DialFailure.TIMEOUT;
        if (target.self) {
            target.candidate = null;
            recordAlias(target, now);
        } else if (cause == DialFailure.DUPLICATE) {
            duplicate(target, now);
        } else {
            failed(target, cause, now, out);
        }
        return true;
    }

    /** A foreign cluster or another protocol at a stale address is no evidence that this node's cluster exists. */
    private static boolean isRefusal(DialFailure cause) {
        return cause == DialFailure.NOT_TRUSTED
                || cause == DialFailure.WRONG_VERSION
                || cause == DialFailure.SUPERSEDED;
    }

    /** Handles a dial that lost to another link. That link ends the dialling, unless this address is an alias. */
    private void duplicate(DialTarget target, long now) {
        target.asked = false;
        if (target.member != null) {
            target.notBefore = now + backoff.exponential(1);
        } else {
            recordAlias(target, now);
        }
    }

    private void failed(DialTarget target, DialFailure cause, long now, Effects out) {
        target.aliasHits = 0;
        target.superseding = cause == DialFailure.SUPERSEDED;
        target.failures++;
        target.failedAt = now;
        target.rejected = cause != DialFailure.TIMEOUT && cause != DialFailure.UNREACHABLE;
        // A proxy also closes the connection if it cannot reach a member that is running.
        target.isVacant = target.rejected && cause != DialFailure.CLOSED && cause != DialFailure.NOT_READY;
        // A pause on top of the timeout would outlast the grace period of a seed that starts meanwhile.
        long from = target.seed && !target.rejected ? target.dialledAt : now;
        target.notBefore = from + waitAfterFailure(target, cause);
        target.asked = false;
        Origin wanted = target.candidate;
        target.candidate = null;
        if (wanted != null) {
            view.unreachable(wanted, now, out);
        }
    }

    /**
     * Backs off from a seed that is an alias of this member or a linked one. The seed is kept and dialled rarely: it can
     * lead to several members, and may be the only way to merge those that started separately.
     */
    private void recordAlias(DialTarget target, long now) {
        target.aliasHits = links.isEmpty() ? 1 : target.aliasHits + 1;
        target.notBefore = now + backoff.alias(target.aliasHits) * view.stretch();
    }

    private long waitAfterFailure(DialTarget target, DialFailure cause) {
        boolean permanent = cause == DialFailure.FOREIGN_CLUSTER
                || cause == DialFailure.WRONG_VERSION
                || cause == DialFailure.SUPERSEDED
                || cause == DialFailure.PREDECESSOR
                || cause == DialFailure.NOT_A_PEER;
        boolean mayStart = target.seed && !permanent;
        if (view.isActive() && mayStart) {
            return links.isEmpty() ? backoff.seed(target.failures, 1) : backoff.absentSeed(present.size());
        } else if (view.isActive()) {
            return backoff.slow() * (target.seed ? view.stretch() : 1);
        }
        if (mayStart) {
            return backoff.seed(target.failures, present.size() + 1);
        }
        boolean needed = target.member != null && !permanent;
        return needed ? backoff.exponential(target.failures) : backoff.slow() * (target.seed ? 1 : lost.stretch());
    }
}
