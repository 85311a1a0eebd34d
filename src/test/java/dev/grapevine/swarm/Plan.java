package dev.grapevine.swarm;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Everything that determines a run. {@link #toString()} returns the Java expression that builds it. */
record Plan(long seed, int members, List<Feature> features, List<Fault> faults) {

    static Plan plan(long seed, int members, Feature... features) {
        return new Plan(seed, members, List.of(features), List.of());
    }

    Plan fault(Fault.Kind kind, long at, long duration, Integer... hosts) {
        return fault(kind, at, duration, Fault.Aim.NONE, hosts);
    }

    Plan fault(Fault.Kind kind, long at, long duration, Fault.Aim aim, Integer... hosts) {
        Fault added = new Fault(kind, at, duration, aim, List.of(hosts));
        return withFaults(Stream.concat(faults.stream(), Stream.of(added)).toList());
    }

    Plan withFaults(List<Fault> others) {
        return new Plan(seed, members, features, others);
    }

    boolean has(Feature feature) {
        return features.contains(feature);
    }

    /** Returns whether no floor is set, so that the seeds and the ports of absent voters decide who continues. */
    boolean isSelfSizing() {
        return !has(Feature.EXPECTED_MEMBERS) || members == 1;
    }

    @Override
    public String toString() {
        return "plan(" + seed + "L, " + members
                + features.stream().map(feature -> ", " + feature).collect(Collectors.joining()) + ")"
                + faults.stream().map(Fault::toString).collect(Collectors.joining());
    }
}
