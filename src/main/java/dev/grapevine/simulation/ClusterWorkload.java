package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.replicated.MapChange;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A random workload of publishes and writes on a {@link SimulatedCluster}, which checks everything that the members
 * receive.
 *
 * <p>It subscribes to all of its topics and maps on every member, including after restarts. The cluster's seed
 * determines the operations.
 */
public final class ClusterWorkload {

    private static final int BUFFER = 65_536;

    private final SimulatedCluster cluster;
    private final Workload workload;
    private final TreeMap<String, SortedMap<String, String>> followed = new TreeMap<>();
    private @Nullable TypeWorkload types;
    private @Nullable StateWorkload state;

    /**
     * Creates a workload that subscribes on every member, and again after each restart.
     *
     * @param cluster the cluster
     */
    public ClusterWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.workload = new Workload(new Target());
        cluster.onStart(this::subscribe);
    }

    /**
     * Schedules publishes, writes and removals at random times.
     *
     * @param length the duration of the workload
     * @param meanPause the mean time between two operations
     */
    public void plan(Duration length, Duration meanPause) {
        workload.plan(length, meanPause);
    }

    /**
     * Schedules operations on sets, counters, flags, presences and expiring entries at random times.
     *
     * @param length the duration of the workload
     * @param meanPause the mean time between two operations
     */
    public void planTypes(Duration length, Duration meanPause) {
        TypeWorkload planned = types == null ? new TypeWorkload(cluster) : types;
        types = planned;
        planned.plan(length, meanPause);
    }

    /**
     * Schedules majority writes, removals and reads, and fills and empties some maps, sets and flags.
     *
     * <p>Each read must reflect the operations that were confirmed before it began. {@link #awaitConvergence} also
     * requires that a quarter of the majority operations succeeded and, if the expected number of members is running,
     * that all succeed again.
     *
     * <p>Set {@link SimulatedClusterBuilder#expectedMembers}. Members may be added, crash or lose their disks at any
     * time, but one that is stopped must be able to hand its state over.
     *
     * @param length the duration of the workload
     * @param meanPause the mean time between two short sequences of operations on one key
     */
    public void planState(Duration length, Duration meanPause) {
        StateWorkload planned = state == null ? new StateWorkload(cluster) : state;
        state = planned;
        planned.plan(length, meanPause);
    }

    /**
     * Advances time until all running members have the same state, and every message was delivered or reported as a
     * gap.
     *
     * <p>Call it after {@link SimulatedCluster#heal()}.
     *
     * @param deadline the maximum virtual time to wait
     * @throws SimulationFailure if the cluster does not converge in time
     */
    public void awaitConvergence(Duration deadline) {
        workload.converge(deadline);
        if (types != null) {
            types.converge(deadline);
        }
        if (state != null) {
            state.converge(deadline);
        }
    }

    /**
     * Returns the number of operations so far.
     *
     * @return the number of publishes, writes, removals and operations on data types
     */
    public int operations() {
        return workload.operations()
                + (types == null ? 0 : types.operations())
                + (state == null ? 0 : state.operations());
    }

    private void subscribe(int node, Grapevine grapevine) {
        String life = cluster.life(node);
        for (String topic : Workload.TOPICS) {
            grapevine
                    .topic(topic, Codecs.utf8())
                    .with(SubscriberOptions.defaults().withBuffer(BUFFER, Overflow.ERROR))
                    .deliveries()
                    .subscribe(delivery -> delivered(node, life, topic, delivery), cluster::broken);
        }
        for (String store : Workload.STORES) {
            SortedMap<String, String> view = new TreeMap<>();
            followed.put(life + " " + store, view);
            grapevine
                    .map(store, Codecs.utf8())
                    .changes()
                    .subscribe(change -> changed(node, life, store, view, change), cluster::broken);
        }
    }

    private void delivered(int node, String life, String topic, Delivery<String> delivery) {
        if (delivery instanceof Message<String> message) {
            String publisher = message.publisher().toString();
            cluster.trace(node, "message", topic + " " + publisher + " " + message.sequence() + " " + message.value());
            String stream = stream(topic, message.priority());
            workload.deliveries().message(life, stream, publisher, message.sequence(), message.value());
        } else if (delivery instanceof Gap<String> gap) {
            cluster.trace(node, "gap", gap.toString());
            String stream = stream(topic, gap.priority());
            workload.deliveries().gap(life, stream, gap.publisher().toString(), gap.from(), gap.to());
        }
    }

    private static String stream(String topic, Priority priority) {
        return priority == Priority.CRITICAL ? StreamName.critical(topic) : topic;
    }

    private void changed(
            int node, String life, String store, SortedMap<String, String> view, MapChange<String, String> change) {
        String value = change.value();
        cluster.trace(node, "change", store + " " + change.key() + "=" + value);
        workload.entries().told(life, store, change.key(), value);
        if (value == null) {
            view.remove(change.key());
        } else {
            view.put(change.key(), value);
        }
    }

    private final class Target implements Workload.Target {

        @Override
        public SimulationContext context() {
            return cluster.context();
        }

        @Override
        public int size() {
            return cluster.size();
        }

        @Override
        public boolean isRunning(int node) {
            return cluster.isRunning(node);
        }

        @Override
        public String life(int node) {
            return cluster.life(node);
        }

        @Override
        public Origin origin(int node) {
            return cluster.origin(node);
        }

        @Override
        public void publish(int node, String stream, String value) {
            Priority priority = StreamName.isCritical(stream) ? Priority.CRITICAL : Priority.NORMAL;
            cluster.node(node)
                    .topic(StreamName.topic(stream), Codecs.utf8())
                    .publish(value, priority)
                    .subscribe(nothing -> {}, cluster::broken);
        }

        @Override
        public void write(int node, String store, String key, @Nullable String value, Runnable applied) {
            ReplicatedMap<String, String> map = map(node, store);
            (value == null ? map.remove(key) : map.put(key, value)).subscribe(nothing -> {}, cluster::broken, applied);
        }

        private ReplicatedMap<String, String> map(int node, String store) {
            return cluster.node(node).map(store, Codecs.utf8());
        }

        @Override
        public @Nullable String read(int node, String store, String key) {
            return map(node, store).get(key);
        }

        @Override
        public SortedMap<String, String> entries(int node, String store) {
            return new TreeMap<>(map(node, store).snapshot());
        }

        /** Also checks that applying a map's change stream yields the map's snapshot. */
        @Override
        public @Nullable String membershipDifference() {
            String members = cluster.membershipDifference();
            for (int node = 0; node < cluster.size() && members == null; node++) {
                for (String store : Workload.STORES) {
                    members = members == null && isRunning(node) ? unfollowed(node, store) : members;
                }
            }
            return members;
        }

        private @Nullable String unfollowed(int node, String store) {
            SortedMap<String, String> view = followed.get(life(node) + " " + store);
            SortedMap<String, String> shown = entries(node, store);
            return shown.equals(view)
                    ? null
                    : life(node) + " received changes amounting to " + view + " for '" + store
                            + "', but its snapshot is " + shown;
        }
    }
}
