package dev.grapevine.swarm;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Records the first violation of each promise, and counts the checks that could not have failed. */
final class Audit {

    /** One of the manual's exceptions to a promise. Its condition follows from the injected faults. */
    record Waiver(String reason, boolean isBounded, BooleanSupplier applies) {}

    private static final class Usage {
        long applied;
        long excused;
        long excusedAlone;
    }

    private static final class Tally {
        long checks;
        long blind;
        final Map<String, Usage> waivers = new TreeMap<>();

        Usage usage(String reason) {
            return waivers.computeIfAbsent(reason, first -> new Usage());
        }
    }

    final Map<String, String> violations = new LinkedHashMap<>();

    private final Map<String, Tally> tallies = new TreeMap<>();

    /** Excuses any failure, so a check to which it applies is blind. */
    static Waiver unless(String reason, BooleanSupplier applies) {
        return new Waiver(reason, false, applies);
    }

    /** Excuses a failure of limited size. The condition is evaluated only after a failure, and a larger one fails it. */
    static Waiver upTo(String reason, BooleanSupplier isWithinLimit) {
        return new Waiver(reason, true, isWithinLimit);
    }

    void check(String promise, boolean holds, Supplier<String> detail, Waiver... waivers) {
        Tally tally = tally(promise);
        List<Waiver> applying = Stream.of(waivers)
                .filter(waiver -> !(holds && waiver.isBounded) && waiver.applies.getAsBoolean())
                .toList();
        tally.checks++;
        tally.blind += applying.stream().allMatch(Waiver::isBounded) ? 0 : 1;
        for (Waiver waiver : waivers) {
            Usage usage = tally.usage(waiver.reason);
            if (applying.contains(waiver)) {
                usage.applied++;
                usage.excused += holds ? 0 : 1;
                usage.excusedAlone += holds || applying.size() > 1 ? 0 : 1;
            }
        }
        if (!holds && applying.isEmpty()) {
            violations.computeIfAbsent(promise, first -> detail.get());
        }
    }

    private Tally tally(String promise) {
        return tallies.computeIfAbsent(promise, first -> new Tally());
    }

    synchronized void add(Audit other) {
        other.tallies.forEach((promise, added) -> {
            Tally tally = tally(promise);
            tally.checks += added.checks;
            tally.blind += added.blind;
            added.waivers.forEach((reason, usage) -> {
                Usage sum = tally.usage(reason);
                sum.applied += usage.applied;
                sum.excused += usage.excused;
                sum.excusedAlone += usage.excusedAlone;
            });
        });
    }

    @Override
    public String toString() {
        StringBuilder report = new StringBuilder();
        tallies.forEach((promise, tally) -> {
            report.append("%s: %d checks, %s could not have failed\n"
                    .formatted(promise, tally.checks, share(tally.blind, tally.checks)));
            tally.waivers.forEach((reason, usage) -> report.append("    %s: applies to %s, excused %d, alone %d\n"
                    .formatted(reason, share(usage.applied, tally.checks), usage.excused, usage.excusedAlone)));
        });
        return report.toString();
    }

    private static String share(long part, long all) {
        return String.format(Locale.ROOT, "%.1f %%", 100.0 * part / all);
    }
}
