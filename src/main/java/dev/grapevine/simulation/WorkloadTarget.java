package dev.grapevine.simulation;

import dev.grapevine.membership.Origin;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** The cluster that a {@link Workload} drives: either full nodes or bare protocol cores. */
interface WorkloadTarget {

    SimulationContext context();

    int size();

    boolean isRunning(int node);

    /** Returns the label of a member's current run. */
    String life(int node);

    Origin origin(int node);

    /** Publishes on a stream, by its name. */
    void publish(int node, String stream, String value);

    /** Writes a value, or removes the key if it is null, and runs the callback once the node has applied that. */
    void write(int node, String store, String key, @Nullable String value, Runnable applied);

    @Nullable String read(int node, String store, String key);

    SortedMap<String, String> entries(int node, String store);

    /** Describes the first member whose view differs from the set of running members, or returns null. */
    @Nullable String membershipDifference();
}
