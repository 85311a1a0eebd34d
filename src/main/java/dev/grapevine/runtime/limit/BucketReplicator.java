package dev.grapevine.runtime.limit;

import dev.grapevine.membership.MemberId;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import dev.grapevine.runtime.limit.BucketView.Holders;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each bucket of a store at its holders, and hands buckets over when the view changes. A member drops a copy only
 * when a holder with the same view has confirmed it.
 */
final class BucketReplicator {

    /** Small enough that a thin link delivers a batch well within the timeout. */
    private static final int BATCH_BYTES = 32 << 10;

    /** The buckets that one step examines, in less than a millisecond. */
    private static final int SLICE = 512;

    /** Between two slices, sockets have their turn. */
    static final long SLICE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final BucketType type;
    private final BucketTable table;
    private final BucketTimer timer;
    private final Collection<BucketPeer> peers;
    private final int maxBytes;

    private BucketView view;
    private long viewHash;
    private boolean isLeaving;

    /** The views for which each bucket was last placed. There are several if a change has interrupted a scan. */
    private final List<BucketView> earlierViews = new ArrayList<>();

    /** The scan for new holders reads this from the start, and appends the buckets that can wait. */
    private List<StoredBucket> scan = List.of();

    private int scanned;
    private int firstPass;

    BucketReplicator(
            MemberId self,
            BucketType type,
            BucketTable table,
            BucketTimer timer,
            Collection<BucketPeer> peers,
            int maxBytes) {
        this.view = new BucketView(self, false, List.of());
        this.viewHash = view.hash();
        this.type = type;
        this.table = table;
        this.timer = timer;
        this.peers = peers;
        this.maxBytes = maxBytes;
    }

    BucketView view() {
        return view;
    }

    long viewHash() {
        return viewHash;
    }

    /** Returns whether a peer may lack buckets that it needs in order to decide. */
    boolean owes(BucketPeer peer) {
        return isScanning() || peer.copies.hasOwed();
    }

    /** Returns whether every peer that answers has what it needs. */
    boolean owesNobody() {
        return !isScanning() && peers.stream().allMatch(peer -> peer.isSilent() || !owes(peer));
    }

    boolean isLeaving() {
        return isLeaving;
    }

    private boolean isScanning() {
        return scanned < scan.size();
    }

    /** Begins to queue the buckets that have new holders, and returns false if nothing has changed. */
    boolean updateView(boolean isOffered, boolean leaves) {
        // A leaver cannot wait for a silent member. Its substitute passes the buckets on.
        List<BucketPeer> holders = peers.stream()
                .filter(peer -> !peer.isLeaving() && !(leaves && peer.isSilent()))
                .toList();
        BucketView next = new BucketView(view.self(), isOffered && !leaves, holders);
        if (next.equals(view) && leaves == isLeaving) {
            return false;
        } else if (!isLeaving) { // a leaver keeps comparing with the view that it has left
            earlierViews.removeIf(earlier -> !isScanning());
            earlierViews.add(view);
        }
        isLeaving = leaves;
        view = next;
        viewHash = next.hash();
        peers.forEach(peer -> peer.copies.oweAll());
        scan = table.snapshot();
        scanned = 0;
        firstPass = scan.size();
        continueScan();
        return true;
    }

    /** Buckets that have refused a command go first, in case the time of a stop runs out. */
    void continueScan() {
        for (int left = SLICE; left > 0 && isScanning(); left--) {
            StoredBucket bucket = scan.get(scanned++);
            if (scanned <= firstPass && !bucket.wasRefused) {
                scan.add(bucket);
            } else if (bucket.type.name().equals(type.name())) {
                move(bucket);
            }
        }
        if (isScanning()) {
            timer.tickBy(timer.clock() + SLICE_INTERVAL_NANOS);
        } else {
            scan = List.of();
        }
    }

    /** A leaver has little to send: a holder that stays and becomes the owner makes the second copy itself. */
    private void move(BucketKey key) {
        for (BucketPeer holder : view.holders(key).peers()) {
            if (!hasHeld(holder, key)) {
                StoredBucket bucket = find(key);
                if (bucket != null) {
                    holder.copies.owed.add(bucket);
                    bucket.isMoving = !isLeaving;
                }
            } else if (isLeaving) {
                return;
            }
        }
    }

    private boolean hasHeld(BucketPeer peer, BucketKey key) {
        for (BucketView earlier : earlierViews) {
            Holders holders = earlier.holders(key);
            if (!holders.hasSelf() || !holders.peers().contains(peer)) {
                return false;
            }
        }
        return true;
    }

    @Nullable StoredBucket find(BucketKey key) {
        return table.get(key, timer.now());
    }

    /** Queues a changed bucket for its holders, except the one it came from. Returns the first of them, if any. */
    @Nullable BucketPeer replicate(BucketKey key, @Nullable BucketPeer source) {
        Holders holders = view.holders(key);
        BucketPeer first = null;
        for (BucketPeer holder : holders.peers()) {
            if (!holder.equals(source)) {
                Set<BucketKey> queue = holders.isOwner() ? holder.copies.written : holder.copies.owed;
                queue.add(key);
                while (queue.size() > 2 * table.size() + SLICE) { // a silent holder's queue outlives its buckets
                    BucketKey eldest = queue.iterator().next();
                    if (queue.remove(eldest) && find(eldest) != null) {
                        queue.add(eldest);
                    }
                }
                first = first == null ? holder : first;
            }
        }
        return first;
    }

    /** @param relays whether to pass new writes on, because the source may not reach the other holder */
    void merge(List<Item> copies, @Nullable BucketPeer source, boolean relays) {
        for (Item copy : copies) {
            if (table.merge(StoredBucket.of(copy, type, timer.now()), timer.now()) && relays) {
                replicate(copy.key(), source);
            }
        }
    }

    /** Returns this member's copies of some keys. */
    List<Item> copiesOf(List<Item> keys) {
        List<Item> copies = new ArrayList<>();
        for (Item key : keys) {
            StoredBucket bucket = find(key.key());
            if (bucket != null) {
                copies.add(bucket.toItem(timer.now()));
            }
        }
        return copies;
    }

    /** Takes the next copies for a peer. Recent writes come first, so a hand-over does not add to their lag. */
    List<Item> nextBatch(BucketPeer peer) {
        int limit = maxBytes - BucketMessage.HEADER_BYTES - 16 * (peers.size() + 1);
        int size = Math.min(BATCH_BYTES, limit);
        List<Item> batch = new ArrayList<>();
        int used = take(peer, peer.copies.written, batch, peer.copies.owed.isEmpty() ? size : size / 2, limit);
        int written = batch.size();
        take(peer, peer.copies.owed, batch, size - used, limit);
        peer.copies.isOwedInFlight = batch.size() > written;
        return batch;
    }

    /** Returns the bytes taken. A state that exceeds the limit of a request gets no copy. */
    private int take(BucketPeer peer, Set<BucketKey> queue, List<Item> batch, int capacity, int limit) {
        int used = 0;
        int left = SLICE;
        for (Iterator<BucketKey> keys = queue.iterator(); keys.hasNext() && left-- > 0; keys.remove()) {
            StoredBucket bucket = find(keys.next());
            Item item = bucket == null ? null : bucket.toItem(timer.now());
            if (item != null && item.size() <= limit && isHolder(peer, item.key())) {
                if (used + item.size() > capacity && !batch.isEmpty()) {
                    break;
                }
                used += item.size();
                batch.add(item);
                peer.copies.inFlight.add(item.key());
            }
        }
        return used;
    }

    private boolean isHolder(BucketPeer peer, BucketKey key) {
        return view.holders(key).peers().contains(peer);
    }

    /** Ends the batch in flight to a peer, and drops the copies that have moved. */
    void onConfirmed(BucketPeer peer, boolean hasSameView) {
        List<BucketKey> sent = hasSameView ? List.copyOf(peer.copies.inFlight) : List.of();
        peer.copies.endBatch(true);
        for (BucketKey key : sent) {
            StoredBucket bucket = find(key);
            if (bucket != null && bucket.isMoving) {
                Holders holders = view.holders(key);
                if (!holders.hasSelf() && holders.peers().stream().noneMatch(holder -> holder.copies.contains(key))) {
                    table.remove(key);
                }
            }
        }
    }

    /** Returns how many buckets a holder lacks, or any peer if no holder is left. */
    long countUnsent() {
        Set<BucketKey> unsent = new HashSet<>();
        for (BucketPeer peer : peers) {
            for (Set<BucketKey> queue : List.of(peer.copies.written, peer.copies.owed, peer.copies.inFlight)) {
                queue.stream()
                        .filter(key -> find(key) != null && (view.peers().isEmpty() || isHolder(peer, key)))
                        .forEach(unsent::add);
            }
        }
        return unsent.size();
    }
}
