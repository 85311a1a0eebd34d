package dev.grapevine.faultcost;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** One fault in one cluster. */
@NullMarked
record Scenario(Topology topology, Fault fault) {

    /** Leaves out two members without a route, which is a partition. */
    static List<Scenario> all() {
        return Stream.of(Topology.values())
                .flatMap(topology -> Stream.of(Fault.values()).map(fault -> new Scenario(topology, fault)))
                .filter(scenario -> scenario.topology != Topology.TWO || scenario.fault != Fault.NO_ROUTE)
                .toList();
    }

    /** In a small cluster, every call depends on the lossy link, and its figures vary widely between seeds. */
    int seeds() {
        return fault == Fault.LOSSY_LINK && topology.members <= 3 ? 3 * topology.seeds : topology.seeds;
    }

    @Override
    public String toString() {
        return topology.label + ", " + fault.label;
    }
}
