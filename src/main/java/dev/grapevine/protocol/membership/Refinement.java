package dev.grapevine.protocol.membership;

import java.util.EnumSet;
import java.util.Set;

/**
 * The individual extensions to plain SWIM. A node always enables all of them; only experiments that measure their
 * effect disable any.
 */
enum Refinement {

    /** LHA-Probe with nacks: a node that receives few answers extends its timeouts (Lifeguard, section IV-A). */
    LOCAL_HEALTH,

    /** Every frame to a suspect carries the suspicion as its first rumor (Lifeguard, section IV-C). */
    BUDDY,

    /**
     * A member is declared dead only if it has a second accuser, or no member is left to be one. A rumor against a
     * directly reachable member is verified before it is accepted. A node that learns of a suspicion may send an extra
     * probe, so confirmations arrive quickly.
     */
    AGREEMENT,

    /** Time in which this node was paused or received nothing does not count against other members. */
    OWN_PAUSE,

    /** Refutations, deaths and refusals are sent to the linked members immediately. */
    URGENCY;

    /** Returns all extensions, which is the production configuration. */
    static Set<Refinement> all() {
        return EnumSet.allOf(Refinement.class);
    }
}
