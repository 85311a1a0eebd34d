package dev.grapevine.faultcost;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.faultcost.Figure.Measure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The milliseconds that a fault may add to a call between healthy members: the latest release's slowest call in a
 * cluster where they are a majority, and half as much again, because the table has medians.
 */
@NullMarked
public final class CostBounds {

    private static final CostTable TABLE = read();

    /** Not today's code, because other bounds change the course of every plan of the swarm. */
    private static final String RELEASE = TABLE.latestRelease();

    private CostBounds() {}

    /** For a member that is killed, vanishes or pauses. */
    public static long silence(Column column) {
        return bound(column, Fault.KILL, Fault.VANISH, Fault.SHORT_PAUSES, Fault.LONG_PAUSES);
    }

    /** For a member that is killed or vanishes. */
    public static long loss(Column column) {
        return bound(column, Fault.KILL, Fault.VANISH);
    }

    public static long starvation(Column column) {
        return bound(column, Fault.STARVATION);
    }

    public static long badLink(Column column) {
        return bound(column, Fault.SLOW_LINK, Fault.LOSSY_LINK);
    }

    public static long noRoute(Column column) {
        return bound(column, Fault.NO_ROUTE);
    }

    private static long bound(Column column, Fault... faults) {
        Figure slowest = new Figure(column, Measure.SLOWEST);
        return Stream.of(Topology.values())
                        .filter(topology -> topology.members > 2)
                        .flatMap(topology -> Stream.of(faults).map(fault -> new Scenario(topology, fault)))
                        .mapToLong(scenario -> TABLE.row(scenario, RELEASE).getOrDefault(slowest, 0L))
                        .max()
                        .orElseThrow()
                * 3
                / 2;
    }

    private static CostTable read() {
        try {
            return CostTable.read();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
