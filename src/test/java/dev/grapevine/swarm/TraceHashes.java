package dev.grapevine.swarm;

import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Prints the trace hashes of the swarm test's first seeds, which a refactoring must not change. */
public final class TraceHashes {

    static final String PREFIX = "trace hash ";

    private TraceHashes() {}

    static Stream<String> lines(int seeds) {
        return IntStream.rangeClosed(0, seeds)
                .mapToObj(seed -> PREFIX + seed + " "
                        + Long.toHexString(new SwarmRun(seed == 0 ? everything() : PlanGenerator.mixed(seed))
                                .execute()
                                .cluster
                                .traceHash()));
    }

    private static Plan everything() {
        return Plan.plan(1, 5, Feature.values())
                .fault(Fault.Kind.REJECT_PAIR, 7_000, 8_000, 1)
                .fault(Fault.Kind.DEPLOY, 9_000, 0, 0, 1)
                .fault(Fault.Kind.POWER_CUT, 12_000, 3_000, 4);
    }

    /** Takes the number of seeds. */
    public static void main(String[] args) {
        lines(Integer.parseInt(args[0])).forEach(System.out::println);
    }
}
