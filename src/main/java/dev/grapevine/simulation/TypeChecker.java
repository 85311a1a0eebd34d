package dev.grapevine.simulation;

import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks replicated data types after convergence: a counter must include every addition, a set every element that was
 * not removed, and a presence exactly the entries of running members. Operations of an epoch that has ended may be
 * lost.
 */
final class TypeChecker {

    /** The requested and the applied sum of each epoch's additions to the counter. */
    private final Map<String, long[]> counted = new TreeMap<>();

    private final Set<String> added = new HashSet<>();
    private final Map<String, Set<String>> addedBy = new TreeMap<>();
    private final Set<String> removals = new HashSet<>();
    private final Map<String, Set<String>> removedBy = new TreeMap<>();
    private final Map<String, TreeMap<String, String>> entered = new TreeMap<>();

    /** Records an addition to the counter, and returns the callback to run once it is applied. */
    Runnable counts(String life, long number) {
        long[] sums = counted.computeIfAbsent(life, name -> new long[2]);
        sums[0] += number;
        return () -> sums[1] += number;
    }

    /** Records the addition of a unique element, and returns the callback to run once it is applied. */
    Runnable adds(String life, String element) {
        added.add(element);
        return () -> addedBy.computeIfAbsent(life, name -> new HashSet<>()).add(element);
    }

    /** Records the removal of a visible element, and returns the callback to run once it is applied. */
    Runnable removes(String life, String element) {
        removals.add(element);
        return () -> removedBy.computeIfAbsent(life, name -> new HashSet<>()).add(element);
    }

    /** Records that a member enters a presence, or leaves it if the value is null. */
    void enters(String life, String key, @Nullable String value) {
        TreeMap<String, String> own = entered.computeIfAbsent(life, name -> new TreeMap<>());
        if (value == null) {
            own.remove(key);
        } else {
            own.put(key, value);
        }
    }

    /** Describes what is wrong with a counter, or returns null. */
    @Nullable String counter(long value, Collection<String> running) {
        long least = 0;
        long most = 0;
        for (Map.Entry<String, long[]> life : counted.entrySet()) {
            least += running.contains(life.getKey()) ? life.getValue()[1] : 0;
            most += life.getValue()[0];
        }
        return value >= least && value <= most
                ? null
                : "the counter shows " + value + ", but members have added " + least + " to " + most;
    }

    /** Describes what is wrong with a set, or returns null. */
    @Nullable String set(Set<String> shown, Collection<String> running) {
        Set<String> wrong = new TreeSet<>(shown);
        wrong.removeAll(added);
        if (!wrong.isEmpty()) {
            return "the set shows " + wrong + ", which was never added";
        }
        for (String life : running) {
            Set<String> risen = new TreeSet<>(removedBy.getOrDefault(life, Set.of()));
            risen.retainAll(shown);
            Set<String> lost = new TreeSet<>(addedBy.getOrDefault(life, Set.of()));
            lost.removeAll(shown);
            lost.removeAll(removals);
            if (!risen.isEmpty() || !lost.isEmpty()) {
                return "the set shows " + risen + ", which " + life + " has removed, and lacks " + lost
                        + ", which it has added";
            }
        }
        return null;
    }

    /** Describes what is wrong with a presence, or returns null. Its keys have the form "member key". */
    @Nullable String presences(Map<String, String> shown, Collection<String> running) {
        Map<String, String> expected = new TreeMap<>();
        for (String life : running) {
            entered.getOrDefault(life, new TreeMap<>()).forEach((key, value) -> expected.put(life + " " + key, value));
        }
        return expected.equals(shown) ? null : "presences show " + shown + ", but should show " + expected;
    }
}
