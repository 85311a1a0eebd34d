package dev.grapevine.protocol.membership;

import dev.grapevine.internal.Hashes;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MembershipFrame;

/**
 * An incremental hash of the present members. Each record has a 64-bit hash of its origin, status and incarnation,
 * which is XORed into one of {@value #BUCKETS} buckets, selected by the member's id. Equal views have equal hashes
 * regardless of update order. Tombstones are excluded, because each node expires them at a different time. The hash is
 * not cryptographic.
 */
final class ViewHash {

    /** The number of partitions of the id space. */
    static final int BUCKETS = MembershipFrame.SYNC_BUCKETS;

    private final long[] buckets = new long[BUCKETS];
    private long root;

    /** Adds a record's hash, or removes it if it was added before. */
    void toggle(Origin origin, long hash) {
        buckets[bucketOf(origin.id())] ^= hash;
        root ^= hash;
    }

    long root() {
        return root;
    }

    long bucket(int bucket) {
        return buckets[bucket];
    }

    static int bucketOf(MemberId id) {
        return (int) (finished(mix(mix(Hashes.FNV_BASIS, id.high()), id.low())) >>> 56);
    }

    /** Returns the hash of a present member's record. */
    static long hashOf(Origin origin, MemberStatus status, long incarnation) {
        long hash = mix(mix(Hashes.FNV_BASIS, origin.id().high()), origin.id().low());
        hash = mix(mix(hash, origin.epoch()), incarnation);
        return finished(mix(hash, status == MemberStatus.SUSPECT ? 1 : 0));
    }

    /** Returns the hash of a member that is alive in incarnation 0. */
    static long hashOf(Member plain) {
        return hashOf(plain.origin(), MemberStatus.ALIVE, 0);
    }

    /** FNV-1a over a word. */
    private static long mix(long hash, long word) {
        long mixed = Hashes.fnvStep(hash, word);
        return mixed ^ (mixed >>> 32);
    }

    /** MurmurHash3's finalizer, so that records that differ in a few bits do not cancel out under XOR. */
    private static long finished(long hash) {
        long mixed = (hash ^ (hash >>> 33)) * 0xff51afd7ed558ccdL;
        mixed = (mixed ^ (mixed >>> 33)) * 0xc4ceb9fe1a85ec53L;
        return mixed ^ (mixed >>> 33);
    }
}
