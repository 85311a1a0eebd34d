package dev.grapevine.simulation;

import java.util.List;

/**
 * Thrown when a simulated cluster violates an invariant or does not converge in time.
 *
 * <p>The message has what is needed to reproduce the run: the seed, the replay command if one was set, the faults, and
 * the last steps.
 */
public final class SimulationFailure extends AssertionError {

    private static final long serialVersionUID = 1L;

    /** The seed that reproduces the run. */
    private final long seed;

    SimulationFailure(long seed, String replay, List<String> problems, FaultLog log, SimulationTrace trace) {
        super(String.join(
                System.lineSeparator(),
                "Seed " + seed + ": " + String.join(System.lineSeparator() + "  and: ", problems),
                "Replay: " + replay,
                "Faults:",
                indented(log.lines()),
                "Last steps of " + trace.steps() + ", trace hash " + Long.toHexString(trace.hash()) + ":",
                indented(trace.tail())));
        this.seed = seed;
    }

    private static String indented(List<String> lines) {
        return lines.isEmpty() ? "  none" : "  " + String.join(System.lineSeparator() + "  ", lines);
    }

    /**
     * Returns the seed of the run.
     *
     * @return the seed
     */
    public long seed() {
        return seed;
    }
}
