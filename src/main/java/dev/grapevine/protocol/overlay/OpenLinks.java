package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The open links, indexed by peer and by the peer's address. */
final class OpenLinks {

    private final TreeMap<Origin, OpenLink> byPeer = new TreeMap<>();
    private final TreeMap<Origin, OpenLink> released = new TreeMap<>();

    /** Queried for every target in every step, and never iterated. */
    private final Map<Address, Integer> countAt = new HashMap<>();

    /** The addresses of the links that are to be replaced. Never iterated. */
    private final Set<Address> stalled = new HashSet<>();

    /** Adds a link, replacing any other to the same peer. */
    void add(OpenLink link) {
        remove(link.origin());
        byPeer.put(link.origin(), link);
        stalled.remove(link.address());
        countAt.merge(link.address(), 1, Integer::sum);
    }

    @Nullable OpenLink remove(Origin peer) {
        OpenLink removed = byPeer.remove(peer);
        released.remove(peer);
        if (removed != null) {
            stalled.remove(removed.address());
            countAt.computeIfPresent(removed.address(), (address, count) -> count > 1 ? count - 1 : null);
        }
        return removed;
    }

    @Nullable OpenLink get(Origin peer) {
        return byPeer.get(peer);
    }

    boolean isLinked(Origin peer) {
        return byPeer.containsKey(peer);
    }

    boolean isLinkedAt(Address address) {
        return countAt.containsKey(address);
    }

    /** Marks a link for replacement, or takes that back. Returns whether this is a change. */
    boolean setStalled(OpenLink link, boolean isStalled) {
        return isStalled ? stalled.add(link.address()) : stalled.remove(link.address());
    }

    boolean isStalledAt(Address address) {
        return !stalled.isEmpty() && stalled.contains(address);
    }

    boolean worksAt(Address address) {
        return isLinkedAt(address) && !isStalledAt(address);
    }

    boolean isEmpty() {
        return byPeer.isEmpty();
    }

    int size() {
        return byPeer.size();
    }

    /** Returns a copy of all links, in peer order. */
    List<OpenLink> all() {
        return new ArrayList<>(byPeer.values());
    }

    /** Marks a link as released by either side. */
    void release(OpenLink link, long now) {
        link.released = true;
        link.releasedAt = now;
        released.put(link.origin(), link);
    }

    /** Returns the released links, in peer order. */
    Collection<OpenLink> released() {
        return released.values();
    }

    /** Returns the matching links that are not released, in peer order. */
    List<OpenLink> select(Predicate<OpenLink> kind) {
        List<OpenLink> selected = new ArrayList<>();
        for (OpenLink link : byPeer.values()) {
            if (!link.released && kind.test(link)) {
                selected.add(link);
            }
        }
        return selected;
    }
}
