package dev.grapevine.runtime.limit;

import dev.grapevine.internal.Hashes;
import dev.grapevine.membership.MemberId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The members that can hold buckets. A key's <b>holders</b> are the two that rank highest for it. */
record BucketView(MemberId self, boolean hasSelf, List<BucketPeer> peers) {

    /** The other holders of a key, in rank order, and this member's place among all holders. */
    record Holders(List<BucketPeer> peers, boolean hasSelf, boolean isOwner) {}

    /** Members compare their hashes, so the low bit is part of the protocol. */
    long hash() {
        return (peers.stream().mapToLong(peer -> hash(peer.member.id())).sum() + (hasSelf ? hash(self) : 0)) | 1;
    }

    private static long hash(MemberId member) {
        return Hashes.mix64(Hashes.mix64(member.high()) + member.low());
    }

    /** Returns the first in rank that is not silent. Null is this member, which also decides if nobody else can. */
    @Nullable BucketPeer decider(BucketKey key) {
        BucketPeer first = first(key, null, true);
        return outranksSelf(first, key) ? first : null;
    }

    Holders holders(BucketKey key) {
        BucketPeer first = first(key, null, false);
        if (first == null || !outranksSelf(first, key)) {
            return new Holders(first == null ? List.of() : List.of(first), true, true);
        }
        BucketPeer second = first(key, first, false);
        return second != null && outranksSelf(second, key)
                ? new Holders(List.of(first, second), false, false)
                : new Holders(List.of(first), hasSelf, false);
    }

    private boolean outranksSelf(@Nullable BucketPeer peer, BucketKey key) {
        return peer != null && (!hasSelf || key.rank(peer.member.id()) > key.rank(self));
    }

    private @Nullable BucketPeer first(BucketKey key, @Nullable BucketPeer except, boolean skipsSilent) {
        BucketPeer first = null;
        long best = Long.MIN_VALUE;
        for (BucketPeer peer : peers) {
            long rank = key.rank(peer.member.id());
            if (rank > best && !peer.equals(except) && !(skipsSilent && peer.isSilent())) {
                first = peer;
                best = rank;
            }
        }
        return first;
    }
}
