package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.RejectReason;
import org.jspecify.annotations.Nullable;

/**
 * Whether a peer that shows itself may have a link. Of two processes with one id the one that started later stays; of two
 * that even started at the same time, the one with the lower address.
 */
final class LinkAdmissionPolicy {

    private final LocalMember self;
    private final MemberTable table;
    private final GossipSender sender;
    private final ViewUpdater view;
    private final RumorHandler rumorHandler;

    LinkAdmissionPolicy(
            LocalMember self, MemberTable table, GossipSender sender, ViewUpdater view, RumorHandler rumorHandler) {
        this.self = self;
        this.table = table;
        this.sender = sender;
        this.view = view;
        this.rumorHandler = rumorHandler;
    }

    /** Null if it may, or why not. */
    @Nullable DialFailure judge(Member peer) {
        Origin origin = peer.origin();
        if (origin.id().equals(self.origin.id())) {
            return judgeSameId(peer);
        }
        Member held = table.present().get(origin);
        boolean over = held == null
                ? view.supersederOf(origin, peer) != null
                : sender.isLinked(origin) && peer.address().compareTo(held.address()) > 0;
        return over ? DialFailure.SUPERSEDED : null;
    }

    /**
     * Closes a link that is open unless its peer may have one.
     *
     * @param refusal what {@link #judge} said of the peer before the link was known
     * @return whether it may
     */
    boolean admits(Member peer, @Nullable DialFailure refusal, Step step) {
        Origin origin = peer.origin();
        if (refusal != null) {
            step.reject(RejectReason.SUPERSEDED, origin, "another life of this id or address is known: " + peer);
        } else if (rumorHandler.displacesLiveMember(peer, origin, step)) {
            step.reject(RejectReason.INVALID_RUMOR, origin, "a member with a working link has this address: " + peer);
        } else {
            return true;
        }
        step.emit(new Effect.Close(origin));
        return false;
    }

    private DialFailure judgeSameId(Member peer) {
        Member own = self.member();
        int order = Long.compare(peer.origin().epoch(), own.origin().epoch());
        if (order == 0) {
            order = own.address().compareTo(peer.address());
        }
        return order == 0 ? DialFailure.SELF : order < 0 ? DialFailure.SUPERSEDED : DialFailure.PREDECESSOR;
    }
}
