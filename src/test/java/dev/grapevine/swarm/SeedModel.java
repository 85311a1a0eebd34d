package dev.grapevine.swarm;

import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** The hosts that the seeds list. A source that changes is truthful, but notices an exit only after some seconds. */
@NullMarked
record SeedModel(Plan plan, Timeline timeline) {

    private static final long DELISTING = 4_000;

    /** Returns how many hosts, from the first, are listed whenever they run an instance. */
    static int hosts(Plan plan) {
        if (plan.has(Feature.CHANGING_SEEDS)) {
            return plan.members() + 1;
        }
        return plan.has(Feature.ONE_SEED) ? 1 : Math.min(plan.members(), 2 + (int) (plan.seed() % 2));
    }

    List<Integer> listed() {
        return IntStream.range(0, hosts(plan))
                .filter(host -> !plan.has(Feature.CHANGING_SEEDS)
                        || timeline.instances.stream()
                                .anyMatch(instance ->
                                        instance.host == host && instance.exitedAt + DELISTING > timeline.now()))
                .boxed()
                .toList();
    }

    List<String> addresses() {
        return listed().stream().map(host -> "node-" + host + ":7946").toList();
    }
}
