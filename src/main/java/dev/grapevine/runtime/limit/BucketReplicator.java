package dev.grapevine.runtime.limit;

import dev.grapevine.internal.Hashes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link BucketCore} that keeps each bucket at its <b>holders</b>: the two members of the view that rank
 * highest for its key. Each peer has a queue of keys, not of writes, so a hot key costs one item in a batch. A member
 * drops a copy only when a holder with the same view has confirmed it.
 */
final class BucketReplicator {

    /** Small enough that a thin link delivers a batch well within the timeout. */
    private static final int BATCH_BYTES = 32 << 10;

    /** The members that can hold buckets. */
    private record View(boolean hasSelf, List<BucketPeer> peers) {}

    /** The other holders of a key, in rank order, and this member's rank among all holders. */
    private record Holders(List<BucketPeer> peers, boolean hasSelf, boolean isOwner) {}

    private final MemberId self;
    private final BucketType type;
    private final BucketTable table;
    private final Collection<BucketPeer> peers;
    private final int maxBytes;

    private View view = new View(false, List.of());

    /** The view whose holders have the buckets, or are owed them by members that stay. */
    private View settled = view;

    private long hash = 1;
    private boolean isLeaving;

    BucketReplicator(MemberId self, BucketType type, BucketTable table, Collection<BucketPeer> peers, int maxBytes) {
        this.self = self;
        this.type = type;
        this.table = table;
        this.peers = peers;
        this.maxBytes = maxBytes;
    }

    /** Returns the hash of the view, which is never 0. */
    long view() {
        return hash;
    }

    boolean isCandidate() {
        return view.hasSelf;
    }

    /** Queues the buckets that have new holders, and returns whether the view has changed. */
    boolean updateView(boolean isOffered, boolean leaves, long now) {
        isLeaving = leaves;
        // A leaver cannot wait for a silent member. Its substitute passes the buckets on.
        View next = new View(
                isOffered && !leaves,
                peers.stream()
                        .filter(peer -> !peer.isLeaving && !(leaves && peer.isSilent))
                        .toList());
        if (next.equals(view)) {
            return false;
        }
        view = next;
        hash = (next.peers.stream().mapToLong(peer -> hash(peer.id)).sum() + (next.hasSelf ? hash(self) : 0)) | 1;
        for (BucketPeer peer : peers) {
            peer.owed.addAll(peer.written);
            peer.written.clear();
            peer.isSendingOwed = !peer.sending.isEmpty();
        }
        table.all(type, now).forEach(this::move);
        settled = leaves ? settled : next;
        return true;
    }

    private static long hash(MemberId member) {
        return Hashes.mix64(Hashes.mix64(member.high()) + member.low());
    }

    /** A leaver has little to send: a holder that stays and becomes the owner makes the second copy itself. */
    private void move(StoredBucket bucket) {
        Holders before = holders(settled, bucket);
        Holders after = holders(view, bucket);
        for (BucketPeer holder : after.peers) {
            if (!before.hasSelf || !before.peers.contains(holder)) {
                holder.owed.add(bucket);
                bucket.isMoving = !isLeaving;
            } else if (isLeaving) {
                break;
            }
        }
    }

    private Holders holders(View among, BucketKey key) {
        BucketPeer first = null;
        BucketPeer second = null;
        long firstRank = Long.MIN_VALUE;
        long secondRank = Long.MIN_VALUE;
        for (BucketPeer peer : among.peers) {
            long rank = key.rank(peer.id);
            if (rank > firstRank) {
                second = first;
                secondRank = firstRank;
                first = peer;
                firstRank = rank;
            } else if (rank > secondRank) {
                second = peer;
                secondRank = rank;
            }
        }
        long own = among.hasSelf ? key.rank(self) : Long.MIN_VALUE;
        if (first == null || own >= firstRank) {
            return new Holders(first == null ? List.of() : List.of(first), true, true);
        } else if (own > secondRank) {
            return new Holders(List.of(first), true, false);
        }
        return new Holders(second == null ? List.of(first) : List.of(first, second), false, false);
    }

    /** Queues a bucket that this member has changed, and returns the first of its other holders, if any. */
    @Nullable BucketPeer wrote(BucketKey key, long now) {
        return queue(key, null, now);
    }

    private @Nullable BucketPeer queue(BucketKey key, @Nullable BucketPeer source, long now) {
        Holders holders = holders(view, key);
        BucketPeer first = null;
        for (BucketPeer holder : holders.peers) {
            if (!holder.equals(source)) {
                Set<BucketKey> queue = holders.isOwner ? holder.written : holder.owed;
                if (queue.add(key) && queue.size() > 2 * table.size() + 1_024) {
                    queue.removeIf(evicted -> table.get(evicted, now) == null);
                }
                first = first == null ? holder : first;
            }
        }
        return first;
    }

    /**
     * Merges a peer's copies, and returns whether some are to be passed on.
     *
     * @param relays whether the peer may not reach the other holder
     */
    boolean merge(List<Item> copies, @Nullable BucketPeer source, boolean relays, long now) {
        boolean isQueued = false;
        for (Item copy : copies) {
            if (table.merge(StoredBucket.of(copy, type, now), now) && relays) {
                isQueued |= queue(copy.key(), source, now) != null;
            }
        }
        return isQueued;
    }

    /** Returns this member's copies of some keys. */
    List<Item> find(List<Item> keys, long now) {
        List<Item> copies = new ArrayList<>();
        for (Item key : keys) {
            StoredBucket bucket = table.get(key.key(), now);
            if (bucket != null) {
                copies.add(bucket.toItem(now));
            }
        }
        return copies;
    }

    /** Takes the next copies for a peer. Recent writes come first, so a hand-over does not add to their lag. */
    List<Item> nextBatch(BucketPeer peer, long now) {
        int limit = maxBytes - BucketMessage.HEADER_BYTES - 16 * (peers.size() + 1);
        int size = Math.min(BATCH_BYTES, limit);
        List<Item> batch = new ArrayList<>();
        int used = take(peer, peer.written, batch, peer.owed.isEmpty() ? size : size / 2, limit, now);
        int written = batch.size();
        take(peer, peer.owed, batch, size - used, limit, now);
        peer.isSendingOwed = batch.size() > written;
        return batch;
    }

    /** Returns the bytes taken. A state that exceeds the limit of a request gets no copy. */
    private int take(BucketPeer peer, Set<BucketKey> queue, List<Item> batch, int room, int limit, long now) {
        int used = 0;
        for (Iterator<BucketKey> keys = queue.iterator(); keys.hasNext(); keys.remove()) {
            StoredBucket bucket = table.get(keys.next(), now);
            Item item = bucket == null ? null : bucket.toItem(now);
            if (item != null
                    && item.size() <= limit
                    && holders(view, item.key()).peers.contains(peer)) {
                if (used + item.size() > room && !batch.isEmpty()) {
                    break;
                }
                used += item.size();
                batch.add(item);
                peer.sending.add(item.key());
            }
        }
        return used;
    }

    /** Ends the merge in flight to a peer, and drops the copies that have moved. */
    void confirmed(BucketPeer peer, boolean hasSameView, long now) {
        List<BucketKey> sent = List.copyOf(peer.sending);
        peer.sending.clear();
        peer.isSendingOwed = false;
        for (BucketKey key : hasSameView ? sent : List.<BucketKey>of()) {
            StoredBucket bucket = table.get(key, now);
            if (bucket != null && bucket.isMoving) {
                Holders holders = holders(view, key);
                if (!holders.hasSelf && holders.peers.stream().noneMatch(holder -> holder.lacks(key))) {
                    table.remove(key);
                }
            }
        }
    }

    /** Returns how many buckets a holder lacks, or any peer if no holder is left. */
    long unsent(long now) {
        Set<BucketKey> unsent = new HashSet<>();
        for (BucketPeer peer : peers) {
            for (Set<BucketKey> queue : List.of(peer.written, peer.owed, peer.sending)) {
                queue.stream()
                        .filter(key -> table.get(key, now) != null
                                && (view.peers.isEmpty()
                                        || holders(view, key).peers.contains(peer)))
                        .forEach(unsent::add);
            }
        }
        return unsent.size();
    }
}
