package dev.grapevine.swarm;

import dev.grapevine.simulation.SimulationRandom;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Everything that determines a run. {@link #toString()} returns the Java expression that builds it. */
record Plan(long seed, int members, List<Feature> features, List<Fault> faults) {

    static Plan plan(long seed, int members, Feature... features) {
        return new Plan(seed, members, List.of(features), List.of());
    }

    Plan fault(Fault.Kind kind, long at, long duration, Integer... hosts) {
        Fault added = new Fault(kind, at, duration, List.of(hosts));
        return withFaults(Stream.concat(faults.stream(), Stream.of(added)).toList());
    }

    Plan withFaults(List<Fault> others) {
        return new Plan(seed, members, features, others);
    }

    boolean has(Feature feature) {
        return features.contains(feature);
    }

    /** Each seed omits most features, because the traffic of one repairs what another has lost. */
    static Plan draw(long seed) {
        SimulationRandom random = SimulationRandom.derive(seed, "plan");
        int members = random.nextBoolean() ? random.nextInt(2, 5) : random.nextInt(1, 8);
        SimulationRandom added = SimulationRandom.derive(seed, "added features"); // known seeds keep their faults
        Plan plan = plan(
                seed,
                members,
                Stream.of(Feature.values())
                        .filter(feature ->
                                (feature.compareTo(Feature.SMALL_BUFFERS) >= 0 ? added : random).nextInt(100) < 40)
                        .toArray(Feature[]::new));
        Fault.Kind[] kinds = Fault.Kind.values();
        for (int count = random.nextInt(1, 7); count > 0; count--) {
            long duration = random.nextLong(random.nextInt(3) == 0 ? 3_000 : 40_000);
            plan = plan.fault(
                    kinds[random.nextInt(kinds.length - 1)], plan.drawTime(random), duration, plan.drawHosts(random));
        }
        SimulationRandom cpu = SimulationRandom.derive(seed, "starvation");
        // Small buffers suffice only for subscribers that keep up, which starved ones do not.
        return cpu.nextInt(3) > 0 || plan.has(Feature.SMALL_BUFFERS)
                ? plan
                : plan.fault(Fault.Kind.STARVE, plan.drawTime(cpu), cpu.nextLong(30_000), plan.drawHosts(cpu));
    }

    /** A third of the faults closely follow the start or the end of another, to hit joins, leaves and heals. */
    private long drawTime(SimulationRandom random) {
        if (faults.isEmpty() || random.nextInt(3) > 0) {
            return random.nextInt(12) == 0 ? 0 : random.nextLong(4_000, 32_000);
        }
        Fault other = faults.get(random.nextInt(faults.size()));
        return other.at() + (random.nextBoolean() ? other.duration() : 0) + random.nextLong(4L << random.nextInt(11));
    }

    private Integer[] drawHosts(SimulationRandom random) {
        int first = random.nextInt(members);
        int count = random.nextInt(3) > 0 ? 1 : 1 + random.nextInt(members);
        return IntStream.range(0, count).mapToObj(i -> (first + i) % members).toArray(Integer[]::new);
    }

    @Override
    public String toString() {
        return "plan(" + seed + "L, " + members
                + features.stream().map(feature -> ", " + feature).collect(Collectors.joining()) + ")"
                + faults.stream().map(Fault::toString).collect(Collectors.joining());
    }
}
