package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.RejectReason;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a connecting peer may have a link. Of two processes with the same id, the one with the later epoch
 * wins. If the epochs are equal, the lower address wins.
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

    /** Returns the reason to refuse the peer, or null if it may have a link. */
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
     * Closes an open link unless its peer is admitted.
     *
     * @param refusal the result of {@link #judge} from before the link was registered
     * @return whether the peer is admitted
     */
    boolean admits(Member peer, @Nullable DialFailure refusal, Step step) {
        Origin origin = peer.origin();
        if (refusal != null) {
            step.reject(
                    RejectReason.SUPERSEDED, origin, "superseded by another member with this id or address: " + peer);
        } else if (rumorHandler.displacesLiveMember(peer, origin, step)) {
            step.reject(
                    RejectReason.INVALID_RUMOR, origin, "address is in use by a member with a working link: " + peer);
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
