package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Origin;
import org.jspecify.annotations.Nullable;

/** An address that may be dialled, with its dial history. */
final class DialTarget {

    final Address address;
    boolean seed;

    /** Whether it is a seed only because a name or a provider lists it. */
    boolean discovered;

    /** Whether it is still a seed only because the latest lookup failed. */
    boolean outdated;

    /** Since when it is a seed. */
    long listedSince;

    /** Since when another cluster has answered every dial while lookups kept listing the address. */
    @Nullable Long foreignSince;

    /** Whether the latest dial asked for a link only if the seeds of both sides agree. */
    boolean tentative;

    /** The present member at this address, if any. */
    @Nullable Origin member;

    /** The member at this address that is wanted as a neighbour, if any. */
    @Nullable Origin candidate;

    /** Whether to dial it once, regardless of the outcome. */
    boolean asked;

    /** Whether the latest dial led to this node. */
    boolean self;

    /** Whether the latest dial timed out. */
    boolean timedOut;

    /** Whether the peer at this address reported that this node is superseded. */
    boolean superseding;

    /** Why the latest dial was refused, if the peer may belong to this node's cluster. */
    @Nullable String refusal;

    /** Whether the latest dial reached a member that does not accept links yet. */
    boolean starting;

    /** Whether the latest dial was rejected, as opposed to accepted or unanswered. */
    boolean rejected;

    /** Whether the host has shown, since the last link, that no member of this cluster runs there. */
    boolean isVacant;

    long dialledAt;
    long failedAt;
    boolean dialling;
    int failures;
    long notBefore;

    /** The number of consecutive short-lived links. */
    int shortLinks;

    /** The last peer that answered at this address. */
    @Nullable Origin lastPeer;

    /** The number of consecutive dials that reached an already linked member that advertises another address. */
    int aliasHits;

    DialTarget(Address address, @Nullable Origin member, long now) {
        this.address = address;
        this.member = member;
        this.notBefore = now;
        this.failedAt = now;
    }

    /** Returns whether this address has had a link, and no other member is known to have taken it since. */
    boolean hasAnswered() {
        return lastPeer != null && (member == null || member.equals(lastPeer));
    }

    /** Records how the latest lookup lists the address. */
    void listed(boolean isSeed, boolean isFixed, boolean isOutdated, long now) {
        listedSince = seed ? listedSince : now;
        foreignSince = isSeed && !isOutdated ? foreignSince : null;
        seed = isSeed;
        discovered = isSeed && !isFixed;
        outdated = isOutdated;
    }

    /** Records whether another cluster has answered a failed dial. */
    void answeredByForeigner(boolean foreign, long now) {
        if (!foreign) {
            foreignSince = null;
        } else if (foreignSince == null && discovered && !outdated) {
            foreignSince = now;
        }
    }

    /** Records a successful dial. */
    void reached() {
        dialling = false;
        candidate = null;
        asked = false;
        failures = 0;
        refusal = null;
        foreignSince = null;
        starting = false;
        rejected = false;
        isVacant = false;
        self = false;
        timedOut = false;
    }

    /** A seed that led to this node may be a load balancer, which leads elsewhere the next time. */
    boolean mayLeadToPeer() {
        return seed || !self;
    }
}
