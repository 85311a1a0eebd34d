package dev.grapevine.simulation;

import dev.grapevine.crdt.TypedValue;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.PastWriters;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Starts simulated clusters that have inherited the state of {@link PastWriters}. */
@NullMarked
final class OldCluster {

    /** A store that lists more writers than this prunes the oldest. */
    static final int PRUNING_LIMIT = 8_192;

    /** Some stores of {@link StateWorkload}. The others stay new. */
    static final String[] STATE_WORKLOAD = {
        "majority-0", "majority-1", "emptied-map-2", TypedValue.store("emptied-set-1")
    };

    private static final Duration DEADLINE = Duration.ofMinutes(5);

    private OldCluster() {}

    /** Member 0 loads the state. In a cluster without storage, it is then replaced by one without a disk. */
    static SimulatedCluster start(SimulatedClusterBuilder builder, PastWriters past) {
        SimulatedCluster cluster = builder.start();
        SimulatedNode founder = cluster.simulatedNode(0);
        cluster.crash(0);
        founder.storage(builder.sync == null ? SyncPolicy.EVERY_SECOND : builder.sync);
        founder.disk().restore(past.files("simulated"));
        cluster.restart(0);
        settle(cluster);
        if (builder.sync == null) {
            cluster.stop(0);
            cluster.await(cluster.node(0).stop(), DEADLINE);
            founder.storage(null);
            cluster.replace(0);
            settle(cluster);
        }
        return cluster;
    }

    /**
     * Starts an old cluster for two seeds in seven, a period that no other choice of a scenario has. In one of the two,
     * the first, second or third new writer takes a store across the pruning limit.
     *
     * @param stores the scenario's own stores
     */
    static SimulatedCluster startInSomeSeeds(SimulatedClusterBuilder builder, String... stores) {
        long kind = builder.seed % 7;
        if (kind != 2 && kind != 5) {
            return builder.start();
        }
        SimulationRandom random = SimulationRandom.derive(builder.seed, "age");
        PastWriters past = new PastWriters(kind == 2 ? random.nextInt(300) : PRUNING_LIMIT - random.nextInt(1, 4));
        List.of(stores).forEach(past::emptied);
        return start(builder, past);
    }

    private static void settle(SimulatedCluster cluster) {
        cluster.awaitMembership(DEADLINE);
        for (int member = 0; member < cluster.size(); member++) {
            cluster.await(cluster.node(member).ready(), DEADLINE);
        }
        cluster.advance(Duration.ofSeconds(3));
    }
}
