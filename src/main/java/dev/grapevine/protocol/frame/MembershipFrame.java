package dev.grapevine.protocol.frame;

import dev.grapevine.membership.Origin;
import java.util.List;
import java.util.Map;

/**
 * The frames of SWIM. Nearly all of them piggyback membership updates (SWIM, section 4.1).
 *
 * @hidden
 */
public sealed interface MembershipFrame extends Frame {

    /** The maximum number of updates per frame. */
    int MAX_RUMORS = 256;

    /** The number of buckets into which the id space is divided to compare views. */
    int SYNC_BUCKETS = 256;

    /** The maximum length of a list of member hashes in a frame. */
    int MAX_HASHES = 4096;

    /** Returns the membership updates that the frame carries, at most {@value #MAX_RUMORS}. */
    List<MemberRumor> rumors();

    @Override
    default int size() {
        int size = 48;
        for (MemberRumor rumor : rumors()) {
            size += rumor.size();
        }
        return size;
    }

    /**
     * A direct probe.
     *
     * @param sequence the probe id, which the response echoes
     * @param target the probed member; a different member at the same address does not respond
     * @param rumors piggybacked updates
     */
    record Ping(long sequence, Origin target, List<MemberRumor> rumors) implements MembershipFrame {}

    /**
     * The response to a ping, or the relayed response to a ping request.
     *
     * @param sequence the id of the ping or ping request
     * @param rumors piggybacked updates
     */
    record Ack(long sequence, List<MemberRumor> rumors) implements MembershipFrame {}

    /**
     * An indirect probe: asks the receiver to ping a member (SWIM, section 3.1).
     *
     * @param sequence the request id, which the response echoes
     * @param target the member to ping
     * @param rumors piggybacked updates
     */
    record PingRequest(long sequence, Origin target, List<MemberRumor> rumors) implements MembershipFrame {}

    /**
     * Reports that the target of a ping request has not responded yet, which shows that the sender is reachable
     * (Lifeguard, section IV-A).
     *
     * @param sequence the id of the ping request
     * @param rumors piggybacked updates
     */
    record Nack(long sequence, List<MemberRumor> rumors) implements MembershipFrame {}

    /**
     * Membership updates without a probe.
     *
     * @param rumors the updates
     */
    record Gossip(List<MemberRumor> rumors) implements MembershipFrame {}

    /**
     * Records of the sender's member table that the receiver may lack. The receiver responds with any newer ones.
     *
     * @param rumors the records, as updates
     */
    record Sync(List<MemberRumor> rumors) implements MembershipFrame {}

    /**
     * A digest of the sender's view. It is the first step of a table comparison, and usually the only one.
     *
     * @param members the number of members in the view, at least 0
     * @param hash a hash over all members; equal views have equal hashes
     * @param rumors piggybacked updates
     * @param reported whether the sender has reported all of these members to its application
     */
    record SyncDigest(int members, long hash, List<MemberRumor> rumors, boolean reported) implements MembershipFrame {
        /** Creates a digest that does not say whether its members are reported. */
        public SyncDigest(int members, long hash, List<MemberRumor> rumors) {
            this(members, hash, rumors, false);
        }
    }

    /**
     * The bucket hashes of the sender's view, for a receiver whose view differs.
     *
     * @param hashes one hash for each of the {@value #SYNC_BUCKETS} buckets, in order
     */
    record SyncBuckets(List<Long> hashes) implements MembershipFrame {
        @Override
        public List<MemberRumor> rumors() {
            return List.of();
        }

        @Override
        public int size() {
            return 16 + Long.BYTES * hashes.size();
        }
    }

    /**
     * The member hashes in some buckets of the sender's view. The receiver sends the records that are not among them,
     * and requests those that it lacks with a {@link SyncRequest}.
     *
     * @param parts at most {@value #SYNC_BUCKETS} bucket ranges
     */
    record SyncHashes(List<Part> parts) implements MembershipFrame {
        @Override
        public List<MemberRumor> rumors() {
            return List.of();
        }

        @Override
        public int size() {
            int size = 16;
            for (Part part : parts) {
                size += 16 + Long.BYTES * part.hashes().size();
            }
            return size;
        }
    }

    /**
     * A range of consecutive buckets of a view.
     *
     * @param first the first bucket
     * @param last the last bucket, inclusive
     * @param hashes the hashes of the members in the range, at most {@value #MAX_HASHES}
     */
    record Part(int first, int last, List<Long> hashes) {}

    /**
     * Requests records of the receiver's member table.
     *
     * @param whole whether the whole table is requested, because the sender is new and knows almost no members. The
     *     response is a series of {@link Sync} frames followed by a {@link SyncDigest}
     * @param hashes otherwise, the hashes of the requested records; at most {@value #MAX_HASHES}
     */
    record SyncRequest(boolean whole, List<Long> hashes) implements MembershipFrame {
        @Override
        public List<MemberRumor> rumors() {
            return List.of();
        }

        @Override
        public int size() {
            return 16 + Long.BYTES * hashes.size();
        }
    }

    /**
     * Announces that the sender is leaving. The receiver responds with a {@link LeaveAck}.
     *
     * @param rumors updates that include the sender's {@link MemberRumor.Left}
     */
    record Leave(List<MemberRumor> rumors) implements MembershipFrame {}

    /**
     * Acknowledges the receiver's {@link Leave}.
     *
     * @param rumors piggybacked updates
     */
    record LeaveAck(List<MemberRumor> rumors) implements MembershipFrame {}

    /**
     * Requests a member's metadata. Any member that has this or a later version responds with {@link Metadata}; other
     * members do not respond.
     *
     * @param subject the member whose metadata is requested
     * @param version the minimum version; see {@link MetadataDigest#version()}
     */
    record MetadataRequest(Origin subject, long version) implements MembershipFrame {
        @Override
        public List<MemberRumor> rumors() {
            return List.of();
        }
    }

    /**
     * The metadata of a member.
     *
     * @param claim the sender's record of the member, with the digest of this metadata
     * @param metadata the metadata, within the limits of {@link dev.grapevine.membership.Member}
     */
    record Metadata(MemberRumor.Alive claim, Map<String, String> metadata) implements MembershipFrame {
        @Override
        public List<MemberRumor> rumors() {
            return List.of(claim);
        }

        @Override
        public int size() {
            int size = 48 + claim.size();
            for (Map.Entry<String, String> label : metadata.entrySet()) {
                size += SizeBounds.text(label.getKey()) + SizeBounds.text(label.getValue()) + 4;
            }
            return size;
        }
    }
}
