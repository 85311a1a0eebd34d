package dev.grapevine.protocol.topics.stream;

import dev.grapevine.membership.Origin;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The linked peers, in the order in which their links opened. Each has a slot, a small reusable number, so that state
 * per neighbour and publisher takes one bit.
 */
public final class Neighbours {

    private final Map<Origin, Neighbour> linked = new LinkedHashMap<>();
    private final BitSet slots = new BitSet();

    /** When each recently arrived member entered the view. */
    private final Map<Origin, Long> arrivals = new HashMap<>();

    private @Nullable Neighbour[] bySlot = new Neighbour[8];
    private boolean metAnybody;
    private long firstMet;

    /** Registers a link. If it replaces a link to the same peer, it keeps that slot. */
    public Neighbour linkUp(Origin peer, long now) {
        if (!metAnybody) {
            metAnybody = true;
            firstMet = now;
        }
        Neighbour before = linked.get(peer);
        int slot = before == null ? slots.nextClearBit(0) : before.slot();
        Neighbour neighbour = new Neighbour(peer, slot, isJoining(now), now);
        linked.put(peer, neighbour);
        slots.set(slot);
        if (slot >= bySlot.length) {
            bySlot = java.util.Arrays.copyOf(bySlot, 2 * bySlot.length);
        }
        bySlot[slot] = neighbour;
        return neighbour;
    }

    /** Returns whether this member is still meeting its first peers, whose digests set where streams start. */
    public boolean isJoining(long now) {
        return !metAnybody || now - firstMet <= Limits.FIRST_LINKS_NANOS;
    }

    /** Records a digest from a peer, and returns the neighbour, or null if the peer is not linked. */
    public @Nullable Neighbour onDigest(Origin peer, long now) {
        Neighbour treeSender = linked.get(peer);
        if (treeSender != null) {
            treeSender.onDigest(isJoining(now));
        }
        return treeSender;
    }

    public @Nullable Neighbour linkDown(Origin peer) {
        Neighbour neighbour = linked.remove(peer);
        if (neighbour != null) {
            slots.clear(neighbour.slot());
            bySlot[neighbour.slot()] = null;
        }
        return neighbour;
    }

    public @Nullable Neighbour get(Origin peer) {
        return linked.get(peer);
    }

    public boolean contains(Origin peer) {
        return linked.containsKey(peer);
    }

    public boolean isEmpty() {
        return linked.isEmpty();
    }

    /** Records that a member entered the view. */
    public void present(Origin member, long now) {
        arrivals.putIfAbsent(member, now);
    }

    /**
     * Returns since when a peer has been in the view, and so reachable through others, or null if that is not recent.
     * In partial-view mode a new member may wait seconds for its first neighbours.
     */
    public @Nullable Long presentSince(Origin peer) {
        return arrivals.get(peer);
    }

    /** Expires arrival times and start positions. */
    public void tick(long now) {
        arrivals.values().removeIf(since -> now - since > Limits.FIRST_LINKS_NANOS);
        for (Neighbour neighbour : linked.values()) {
            if (now - neighbour.since() > Limits.STARTS_NANOS) {
                neighbour.forgetStarts();
            }
        }
    }

    /** Returns all neighbours. The result is valid until a link opens or closes. */
    public Collection<Neighbour> all() {
        return linked.values();
    }

    /** Returns the slots in use. The caller must not modify them. */
    BitSet slots() {
        return slots;
    }

    public @Nullable Neighbour at(int slot) {
        return slot >= 0 && slot < bySlot.length ? bySlot[slot] : null;
    }

    /**
     * Returns the first neighbour after a slot, wrapping around, that is not excluded; null if there is none. Those
     * without a digest come last: a joiner's links from its full mesh may be in no view, and would not answer.
     */
    public @Nullable Neighbour after(int slot, BitSet excluded) {
        Neighbour first = null;
        for (int left = linked.size(), at = slot; left > 0; left--) {
            Neighbour next = behind(at);
            at = next.slot();
            if (!excluded.get(at) && next.hasSentDigest()) {
                return next;
            }
            first = first == null && !excluded.get(at) ? next : first;
        }
        return first;
    }

    /** Returns the neighbour after a slot, wrapping around. There must be at least one. */
    Neighbour behind(int slot) {
        int next = slots.nextSetBit(slot + 1);
        return Objects.requireNonNull(bySlot[next >= 0 ? next : slots.nextSetBit(0)]);
    }
}
