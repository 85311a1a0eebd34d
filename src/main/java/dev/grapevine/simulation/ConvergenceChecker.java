package dev.grapevine.simulation;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;

/** Checks that all members have the same state, as they must after faults are healed. */
final class ConvergenceChecker {

    private ConvergenceChecker() {}

    /**
     * Compares the state of the members.
     *
     * @param what the name of the state, used in the description
     * @param views each member's state, compared with {@code equals}
     * @return a description of the first two members that differ, or empty if all are equal
     */
    static Optional<String> difference(String what, SortedMap<Integer, ?> views) {
        if (views.isEmpty()) {
            return Optional.empty();
        }
        int first = views.firstKey();
        Object expected = views.get(first);
        for (Map.Entry<Integer, ?> view : views.entrySet()) {
            if (!Objects.equals(expected, view.getValue())) {
                return Optional.of(what + " differs: node " + first + " has " + expected + ", node " + view.getKey()
                        + " has " + view.getValue());
            }
        }
        return Optional.empty();
    }
}
