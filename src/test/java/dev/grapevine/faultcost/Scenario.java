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

    /** One scenario of each cluster varies so widely between seeds that a median of few would trip the check by chance. */
    int seeds() {
        Fault noisiest =
                switch (topology) {
                    case TWO, THREE -> Fault.LOSSY_LINK;
                    case MESH -> Fault.LOSS;
                    case PARTIAL_VIEW -> Fault.FIREWALL;
                };
        return fault == noisiest ? 3 * topology.seeds : topology.seeds;
    }

    @Override
    public String toString() {
        return topology.label + ", " + fault.label;
    }
}
