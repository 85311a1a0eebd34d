package dev.grapevine.runtime.ingress;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * The flows that wait for the credit of a pattern, which any number of topics share. A grant usually covers few of
 * them, so they wait in a line of which only the head is tried. Confined to the event loop.
 *
 * @param <Q> the type of a flow's queue
 */
final class PatternWaitlist<Q> {

    /** Flows in one line can all proceed or all not, as far as the pattern and the outboxes decide that. */
    record Line(String pattern, boolean isBulk, boolean isLarge) {}

    private record Place(Line line, long ticket) {}

    private final Map<Line, NavigableMap<Long, Q>> lines = new HashMap<>();
    private final Map<Q, Place> places = new LinkedHashMap<>();

    /** The lines whose pattern may have credit. */
    private final Set<Line> open = new LinkedHashSet<>();

    /** Adds a flow that has just found no credit, so that its whole line waits for {@link #creditAvailable}. */
    void add(Q queue, Line line, long ticket) {
        lines.computeIfAbsent(line, absent -> new TreeMap<>()).put(ticket, queue);
        places.put(queue, new Place(line, ticket));
        open.remove(line);
    }

    /** Removes a flow, and returns whether it was waiting here. */
    boolean remove(Q queue) {
        Place place = places.remove(queue);
        if (place == null) {
            return false;
        }
        NavigableMap<Long, Q> others = Objects.requireNonNull(lines.get(place.line));
        others.remove(place.ticket);
        if (others.isEmpty()) {
            lines.remove(place.line);
            open.remove(place.line);
        }
        return true;
    }

    void creditAvailable(String pattern) {
        for (boolean isBulk : List.of(true, false)) {
            for (boolean isLarge : List.of(true, false)) {
                Line line = new Line(pattern, isBulk, isLarge);
                if (lines.containsKey(line)) {
                    open.add(line);
                }
            }
        }
    }

    /** Returns the earliest flow of each line that may have credit. */
    List<Q> heads() {
        if (open.isEmpty()) {
            return List.of();
        }
        List<Q> heads = new ArrayList<>();
        open.forEach(line ->
                heads.add(Objects.requireNonNull(lines.get(line)).firstEntry().getValue()));
        return heads;
    }

    /** Removes and returns all flows. */
    List<Q> drain() {
        List<Q> all = List.copyOf(places.keySet());
        all.forEach(this::remove);
        return all;
    }
}
