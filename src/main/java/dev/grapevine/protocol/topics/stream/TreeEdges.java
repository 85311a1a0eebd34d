package dev.grapevine.protocol.topics.stream;

import dev.grapevine.protocol.frame.PathMetrics;
import java.util.Arrays;
import java.util.BitSet;

/**
 * This member's links in one publisher's broadcast tree: the eager links, which carry messages, the lazy links, which
 * carry only digests, and the parent. All links are eager until they prove redundant.
 */
public final class TreeEdges {

    private static final int NONE = -1;

    private final BitSet lazy = new BitSet();
    private final BitSet pruned = new BitSet();
    private final BitSet asked = new BitSet();
    private int parent = NONE;
    private PathMetrics way = PathMetrics.NONE;

    /** Each neighbour's advertised distance from the publisher plus one, by slot; 0 if unknown. */
    private long[] distance = {};

    private long askedAt;
    private boolean swapped;
    private long swappedAt;

    boolean isLazy(int slot) {
        return lazy.get(slot);
    }

    public void lazy(int slot) {
        lazy.set(slot);
    }

    public void eager(int slot) {
        lazy.clear(slot);
    }

    /** Records that a neighbour was asked to stop pushing. Anything that still arrives from it was in flight. */
    void pruned(int slot) {
        pruned.set(slot);
    }

    /** Records that a neighbour was asked to push. */
    void grafted(int slot) {
        pruned.clear(slot);
    }

    boolean wasPruned(int slot) {
        return pruned.get(slot);
    }

    /** Returns the slot of the neighbour that delivered the newest message first, or -1. */
    public int parent() {
        return parent;
    }

    /** Returns the path by which messages reach this member. */
    public PathMetrics way() {
        return way;
    }

    void parent(int slot, PathMetrics parentWay) {
        parent = slot;
        way = parentWay;
    }

    /** Records the length of a neighbour's path, as advertised or observed. */
    void distance(int slot, long length) {
        if (slot >= distance.length) {
            distance = Arrays.copyOf(distance, slot + 4);
        }
        distance[slot] = length + 1;
    }

    /** Returns the length of a neighbour's path, or {@link Long#MAX_VALUE} if unknown. */
    long distance(int slot) {
        return slot < distance.length && distance[slot] > 0 ? distance[slot] - 1 : Long.MAX_VALUE;
    }

    /** Clears the parent and its distance, and returns its slot, or -1 if there was none. */
    int orphaned() {
        int lost = parent;
        parent = NONE;
        if (lost >= 0 && lost < distance.length) {
            distance[lost] = 0;
        }
        return lost;
    }

    /** Records a repair request over a link. For a while, duplicates on that link do not affect the tree. */
    public void asked(int slot, long now) {
        if (now - askedAt > Limits.REPAIR_NANOS) {
            asked.clear();
        }
        askedAt = now;
        asked.set(slot);
    }

    boolean wasAsked(int slot, long now) {
        return asked.get(slot) && now - askedAt <= Limits.REPAIR_NANOS;
    }

    /** Returns whether enough time has passed to swap the parent, and if so records a swap. */
    boolean swap(long now) {
        if (swapped && now - swappedAt < Limits.SWAP_NANOS) {
            return false;
        }
        swapped = true;
        swappedAt = now;
        return true;
    }

    /** Resets the state of a slot whose link was closed or replaced. */
    public void forget(int slot) {
        lazy.clear(slot);
        pruned.clear(slot);
        asked.clear(slot);
        parent = parent == slot ? NONE : parent;
        if (slot < distance.length) {
            distance[slot] = 0;
        }
    }

    public void forgetAll() {
        lazy.clear();
        pruned.clear();
        asked.clear();
        distance = new long[0];
        parent = NONE;
    }
}
