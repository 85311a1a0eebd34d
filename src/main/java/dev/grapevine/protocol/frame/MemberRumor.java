package dev.grapevine.protocol.frame;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.util.Map;

/**
 * A SWIM membership update about one member. The membership core decides which update overrides which.
 *
 * @hidden
 */
public sealed interface MemberRumor {

    /** Returns the member that the update is about. */
    Origin subject();

    /**
     * Returns the subject's incarnation number (SWIM, section 4.2), which is at least 0. Only the subject increments
     * it.
     */
    long incarnation();

    /** Returns the approximate encoded size in bytes, which is positive. */
    default int size() {
        return 64;
    }

    /**
     * States that the subject is alive. This is the only update that adds a member. It carries a digest of the
     * subject's metadata rather than the metadata itself.
     *
     * @param member the subject; its metadata is removed
     * @param incarnation the subject's incarnation number
     * @param metadata the digest of the subject's metadata
     */
    record Alive(Member member, long incarnation, MetadataDigest metadata) implements MemberRumor {

        /** Removes the member's metadata. */
        public Alive {
            member = member.withMetadata(Map.of());
        }

        /**
         * Creates an update for a member whose metadata has never changed.
         *
         * @param member the subject, with its metadata
         * @param incarnation the subject's incarnation number
         */
        public Alive(Member member, long incarnation) {
            this(member, incarnation, MetadataDigest.of(0, member.metadata()));
        }

        @Override
        public Origin subject() {
            return member.origin();
        }

        @Override
        public int size() {
            return 96
                    + SizeBounds.text(member.name())
                    + SizeBounds.text(member.zone())
                    + SizeBounds.text(member.address().host());
        }
    }

    /**
     * States that the subject did not respond to the accuser.
     *
     * @param subject the suspected member
     * @param incarnation its incarnation number, as known to the accuser
     * @param accuser the member that could not reach it; independent accusers shorten the suspicion timeout (Lifeguard,
     *     section IV-B)
     * @param evidence what the accuser observed
     */
    record Suspect(Origin subject, long incarnation, Origin accuser, Evidence evidence) implements MemberRumor {}

    /**
     * States that the subject is dead.
     *
     * @param subject the dead member
     * @param incarnation its last known incarnation number
     * @param accuser the member that declared it dead
     */
    record Dead(Origin subject, long incarnation, Origin accuser) implements MemberRumor {}

    /**
     * States that the subject left gracefully.
     *
     * @param subject the member that left
     * @param incarnation its last incarnation number
     */
    record Left(Origin subject, long incarnation) implements MemberRumor {}

    /** The observation on which a suspicion is based. */
    enum Evidence {
        /** Direct and indirect probes went unanswered. */
        SILENCE,
        /**
         * The connection was lost and the member's address refuses a new one, so no process is listening. This is much
         * stronger evidence than silence, because a slow or paused process still accepts connections.
         */
        REFUSED
    }
}
