package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.frame.MembershipFrame.Part;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Computes the difference between the local view and a peer's from their hashes. Has no side effects. */
final class TableDelta {

    /**
     * The difference between two views.
     *
     * @param lackedThere the members whose local record the peer lacks or holds in another version
     * @param lackedHere the hashes of the peer's records that have no local match
     */
    record Difference(List<Origin> lackedThere, List<Long> lackedHere) {}

    private final MemberTable table;

    TableDelta(MemberTable table) {
        this.table = table;
    }

    List<Long> buckets() {
        List<Long> hashes = new ArrayList<>(ViewHash.BUCKETS);
        for (int bucket = 0; bucket < ViewHash.BUCKETS; bucket++) {
            hashes.add(table.digest().bucket(bucket));
        }
        return hashes;
    }

    BitSet differing(List<Long> theirs) {
        BitSet differing = new BitSet();
        for (int bucket = 0; bucket < ViewHash.BUCKETS; bucket++) {
            differing.set(bucket, theirs.get(bucket) != table.digest().bucket(bucket));
        }
        return differing;
    }

    /**
     * Returns the record hashes in the given buckets, split into frames. A bucket that exceeds one frame, which takes
     * crafted ids, is truncated. The peer then sends more records than necessary, but none is missed.
     */
    List<List<Part>> hashes(BitSet buckets) {
        List<List<Part>> frames = new ArrayList<>();
        List<Part> frame = new ArrayList<>();
        int inFrame = 0;
        for (Part part : parts(buckets)) {
            if (inFrame + part.hashes().size() > MembershipFrame.MAX_HASHES) {
                frames.add(List.copyOf(frame));
                frame.clear();
                inFrame = 0;
            }
            frame.add(part);
            inFrame += part.hashes().size();
        }
        if (!frame.isEmpty()) {
            frames.add(List.copyOf(frame));
        }
        return frames;
    }

    /** Merges adjacent buckets into one part as long as it fits a frame. */
    private List<Part> parts(BitSet buckets) {
        List<List<Long>> hashes = hashesByBucket();
        List<Part> parts = new ArrayList<>();
        for (int first = buckets.nextSetBit(0); first >= 0; ) {
            List<Long> ofPart = new ArrayList<>(hashes.get(first));
            int last = first;
            while (buckets.get(last + 1) && ofPart.size() + hashes.get(last + 1).size() <= MembershipFrame.MAX_HASHES) {
                ofPart.addAll(hashes.get(++last));
            }
            parts.add(new Part(first, last, List.copyOf(ofPart)));
            first = buckets.nextSetBit(last + 1);
        }
        return parts;
    }

    private List<List<Long>> hashesByBucket() {
        List<List<Long>> hashes = new ArrayList<>();
        for (int bucket = 0; bucket < ViewHash.BUCKETS; bucket++) {
            hashes.add(new ArrayList<>());
        }
        table.forEachPresent((origin, hash) -> {
            List<Long> ofBucket = hashes.get(ViewHash.bucketOf(origin.id()));
            if (ofBucket.size() < MembershipFrame.MAX_HASHES) {
                ofBucket.add(hash);
            }
        });
        return hashes;
    }

    Difference difference(List<Part> theirs) {
        BitSet buckets = new BitSet();
        Set<Long> unknown = new LinkedHashSet<>();
        for (Part part : theirs) {
            buckets.set(part.first(), part.last() + 1);
            unknown.addAll(part.hashes());
        }
        List<Origin> lackedThere = new ArrayList<>();
        table.forEachPresent((origin, hash) -> {
            if (buckets.get(ViewHash.bucketOf(origin.id())) && !unknown.remove(hash)) {
                lackedThere.add(origin);
            }
        });
        return new Difference(lackedThere, List.copyOf(unknown));
    }

    /** Returns the records with the given hashes, as claims. */
    List<MemberRumor> withHashes(Collection<Long> hashes) {
        Set<Long> wanted = new LinkedHashSet<>(hashes);
        List<Origin> found = new ArrayList<>();
        table.forEachPresent((origin, hash) -> {
            if (wanted.contains(hash)) {
                found.add(origin);
            }
        });
        return claims(found);
    }

    List<MemberRumor> claims(List<Origin> origins) {
        List<MemberRumor> claims = new ArrayList<>();
        for (Origin origin : origins) {
            MemberRecord record = table.peek(origin);
            if (record != null) {
                claims.addAll(record.claims());
            }
        }
        return claims;
    }
}
