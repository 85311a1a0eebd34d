package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * HyParView's active view (DSN 2007, section 4.1): the current neighbours, plus the pending neighbour requests. Only
 * changes to the neighbours emit effects.
 */
final class ActiveView {

    /** A pending neighbour request. The peer is being dialled, or the request has been sent. */
    static final class Request {
        boolean sent;
        long since;

        /** Whether a neighbour is evicted if the view is full when the request is accepted. */
        final boolean evicts;

        Request(boolean evicts, long now) {
            this.evicts = evicts;
            this.since = now;
        }
    }

    private final TreeSet<Origin> held = new TreeSet<>();
    private final TreeMap<Origin, Request> requests = new TreeMap<>();
    private final RandomGenerator random;

    ActiveView(RandomGenerator random) {
        this.random = random;
    }

    boolean holds(Origin peer) {
        return held.contains(peer);
    }

    /** Returns the number of neighbours. */
    int size() {
        return held.size();
    }

    /** Returns a copy of the neighbours, in origin order. */
    List<Origin> all() {
        return new ArrayList<>(held);
    }

    /** Adds a neighbour. */
    void hold(Origin peer, Effects out) {
        requests.remove(peer);
        if (held.add(peer)) {
            out.add(new Effect.NeighbourUp(peer));
        }
    }

    /** Removes a neighbour. Returns false if the peer was not one. */
    boolean drop(Origin peer, Effects out) {
        boolean dropped = held.remove(peer);
        if (dropped) {
            out.add(new Effect.NeighbourDown(peer));
        }
        return dropped;
    }

    /** Returns a uniformly random neighbour that is not in the list. */
    @Nullable Origin randomBut(List<Origin> these) {
        return random(peer -> !these.contains(peer));
    }

    @Nullable Origin random(Predicate<Origin> suits) {
        return RandomSelection.one(held, suits, random);
    }

    @Nullable Request request(Origin peer) {
        return requests.get(peer);
    }

    void addRequest(Origin peer, Request request) {
        requests.put(peer, request);
    }

    boolean removeRequest(Origin peer) {
        return requests.remove(peer) != null;
    }

    int requests() {
        return requests.size();
    }

    /** Returns the peers whose dial or answer has timed out. */
    List<Origin> overdue(long answerNanos, long dialNanos, long now) {
        List<Origin> overdue = new ArrayList<>();
        requests.forEach((peer, request) -> {
            if (now - request.since >= (request.sent ? answerNanos : dialNanos)) {
                overdue.add(peer);
            }
        });
        return overdue;
    }

    void clearRequests() {
        requests.clear();
    }
}
