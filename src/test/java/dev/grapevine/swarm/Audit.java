package dev.grapevine.swarm;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Counts the promises that were kept or waived, and records the first violation of each. */
final class Audit {

    /** A documented condition under which a promise does not hold. */
    record Waiver(String reason, BooleanSupplier applies) {}

    final Map<String, String> violations = new LinkedHashMap<>();
    final Map<String, Long> kept = new TreeMap<>();
    final Map<String, Long> waived = new TreeMap<>();

    static Waiver unless(String reason, BooleanSupplier applies) {
        return new Waiver(reason, applies);
    }

    /** Waivers are consulted, and counted, only if the promise does not hold. */
    void check(String promise, boolean holds, Supplier<String> detail, Waiver... waivers) {
        if (holds) {
            kept.merge(promise, 1L, Long::sum);
            return;
        }
        Stream.of(waivers)
                .filter(waiver -> waiver.applies.getAsBoolean())
                .findFirst()
                .ifPresentOrElse(
                        waiver -> waived.merge(promise + ": " + waiver.reason, 1L, Long::sum),
                        () -> violations.computeIfAbsent(promise, first -> detail.get()));
    }

    synchronized void add(Audit other) {
        other.kept.forEach((promise, count) -> kept.merge(promise, count, Long::sum));
        other.waived.forEach((promise, count) -> waived.merge(promise, count, Long::sum));
    }

    @Override
    public String toString() {
        Map<String, String> lines = new TreeMap<>();
        kept.forEach((promise, count) -> lines.put(promise, "%9d kept    %s".formatted(count, promise)));
        waived.forEach((promise, count) -> lines.put(promise, "%9d waived  %s".formatted(count, promise)));
        return String.join("\n", lines.values());
    }
}
