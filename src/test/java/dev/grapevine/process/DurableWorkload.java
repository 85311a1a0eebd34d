package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import reactor.core.publisher.Mono;

/**
 * Writes whose outcome follows from the number of completed steps. Each step adds a key, increments a counter and
 * overwrites a large value, which makes snapshots frequent. Every third step removes the key of the step before.
 */
final class DurableWorkload {

    static final int MAX_STEPS = 1_000_000;

    private static final int SLOTS = 8;
    private static final int LARGE_CHARS = 100_000;

    /** A sequence of steps. Later runs of a lane overwrite the large values of earlier ones. */
    record Writer(String lane, int run) {

        @Override
        public String toString() {
            return lane + "/" + run;
        }

        String key(int step) {
            return this + "/" + step;
        }

        String slot(int step) {
            return lane + "/" + step % SLOTS;
        }

        long version(int step) {
            return (long) run * MAX_STEPS + step;
        }
    }

    private final Grapevine node;
    private final ReplicatedMap<String, String> small;
    private final ReplicatedMap<String, String> large;

    DurableWorkload(Grapevine node) {
        this.node = node;
        this.small = node.map("small", Codecs.utf8());
        this.large = node.map("large", Codecs.utf8());
    }

    /** The last write of a step varies, because it is the one that a kill follows most closely. */
    Mono<Void> write(Writer writer, int step) {
        return Mono.when(
                        node.counter(writer.lane()).add(1),
                        large.put(writer.slot(step), largeValue(writer.version(step))))
                .then(small.put(writer.key(step), "value " + step))
                .then(step % 3 == 0 ? small.remove(writer.key(step - 1)) : Mono.empty());
    }

    private static String largeValue(long version) {
        String word = version + " ";
        return word.repeat(LARGE_CHARS / word.length());
    }

    /** Compares the state with {@code writer=steps} pairs, which must include every run of their lanes. */
    List<String> violations(List<String> completed) {
        List<String> violations = new ArrayList<>();
        Map<String, List<Integer>> lanes = new TreeMap<>();
        for (String pair : completed) {
            List<String> parts = List.of(pair.split("[/=]"));
            Writer writer = new Writer(parts.get(0), Integer.parseInt(parts.get(1)));
            int steps = Integer.parseInt(parts.get(2));
            checkSmall(writer, steps, violations);
            checkLarge(writer, steps, violations);
            lanes.computeIfAbsent(writer.lane(), lane -> new ArrayList<>()).add(steps);
        }
        lanes.forEach((lane, runs) -> checkCounter(lane, runs, violations));
        return violations.stream().limit(10).toList();
    }

    private void checkSmall(Writer writer, int steps, List<String> violations) {
        for (int step = 1; step <= steps; step++) {
            boolean isRemoved = step % 3 == 2;
            boolean isRemovalInFlight = isRemoved && step == steps;
            String value = small.get(writer.key(step));
            if (!isRemovalInFlight && !Objects.equals(value, isRemoved ? null : "value " + step)) {
                violations.add(writer.key(step) + " is " + value + " after " + steps + " steps");
            }
        }
    }

    private void checkLarge(Writer writer, int steps, List<String> violations) {
        for (int step = Math.max(1, steps - SLOTS + 1); step <= steps; step++) {
            String value = Objects.requireNonNullElse(large.get(writer.slot(step)), "0 ");
            long version = Long.parseLong(value.substring(0, value.indexOf(' ')));
            if (version < writer.version(step) || !value.equals(largeValue(version))) {
                violations.add(writer.slot(step) + " has version " + version + " after " + writer.version(step));
            }
        }
    }

    /** Each run may have had one more addition in flight. */
    private void checkCounter(String lane, List<Integer> runs, List<String> violations) {
        long completed = runs.stream().mapToLong(Integer::longValue).sum();
        long count = node.counter(lane).value();
        if (count < completed || count > completed + runs.size()) {
            violations.add(lane + " counts " + count + " after " + completed + " steps in " + runs.size() + " runs");
        }
    }
}
