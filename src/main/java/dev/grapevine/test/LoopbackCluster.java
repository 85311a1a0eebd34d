package dev.grapevine.test;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;

/**
 * This cluster runs real nodes in this process, on loopback and at free ports.
 *
 * <pre>{@code
 * try (LoopbackCluster cluster = LoopbackCluster.start(3)) {
 *     cluster.node(0).topic("prices", Codecs.utf8()).publish("42").block();
 * }
 * }</pre>
 *
 * <p>A {@link dev.grapevine.simulation.SimulatedCluster} is faster, can be broken, and gives the same run each time.
 */
public final class LoopbackCluster implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final AtomicInteger CLUSTERS = new AtomicInteger();

    private final Supplier<GrapevineBuilder> builders;
    private final List<Grapevine> nodes = new CopyOnWriteArrayList<>();
    private final List<Grapevine> started = new CopyOnWriteArrayList<>();

    private LoopbackCluster(Supplier<GrapevineBuilder> builders) {
        this.builders = builders;
    }

    /**
     * Starts a cluster, and waits until its members have met.
     *
     * @param members how many, at least 1
     * @return the cluster
     */
    public static LoopbackCluster start(int members) {
        if (members < 1) {
            throw new IllegalArgumentException("A cluster has at least one member, not " + members);
        }
        String name = newName();
        LoopbackCluster cluster = new LoopbackCluster(() -> Grapevine.builder(name));
        cluster.grow(members);
        return cluster;
    }

    /**
     * Creates a cluster of one node, which somebody else starts and stops.
     *
     * @param node the node; it has to run before {@link #grow} is called
     * @param builders builds further members; their names, addresses and seeds are set here
     * @return the cluster
     */
    public static LoopbackCluster around(Grapevine node, Supplier<GrapevineBuilder> builders) {
        LoopbackCluster cluster = new LoopbackCluster(builders);
        cluster.nodes.add(node);
        return cluster;
    }

    /**
     * Makes up a name that no other cluster on this machine has.
     *
     * @return the name
     */
    public static String newName() {
        return "test-" + ProcessHandle.current().pid() + "-" + CLUSTERS.incrementAndGet();
    }

    /**
     * Starts further members, and waits until all have met.
     *
     * @param members how many there are then, those that have stopped included
     */
    public void grow(int members) {
        while (nodes.size() < members) {
            GrapevineBuilder builder = builders.get()
                    .name("node-" + nodes.size())
                    .bind("127.0.0.1:0")
                    .advertise("127.0.0.1")
                    .daemon(true);
            if (!nodes.isEmpty()) {
                builder.seeds(nodes.get(0).self().address().toString());
            }
            Grapevine node = builder.build();
            started.add(node);
            node.start().block(TIMEOUT);
            nodes.add(node);
        }
        awaitMembership(TIMEOUT);
    }

    /**
     * Returns a member.
     *
     * @param index from 0, in the order of their start
     * @return the member
     */
    public Grapevine node(int index) {
        return nodes.get(index);
    }

    /**
     * Returns how many members there are, running or not.
     *
     * @return the size
     */
    public int size() {
        return nodes.size();
    }

    /**
     * Waits until every running member sees exactly the running members.
     *
     * @param deadline how long to wait at the most
     * @throws IllegalStateException if they do not agree in time
     */
    public void awaitMembership(Duration deadline) {
        List<Grapevine> running =
                nodes.stream().filter(LoopbackCluster::isRunning).toList();
        Set<Origin> present = running.stream().map(node -> node.self().origin()).collect(Collectors.toSet());
        try {
            Flux.fromIterable(running)
                    .flatMap(node -> node.views()
                            .takeUntil(view -> origins(view).equals(present))
                            .then())
                    .blockLast(deadline);
        } catch (IllegalStateException late) {
            throw new IllegalStateException(
                    "The members have not met within " + deadline + ", they see: "
                            + running.stream().map(Grapevine::members).toList(),
                    late);
        }
    }

    private static boolean isRunning(Grapevine node) {
        return switch (node.currentState()) {
            case NEW, BOUND, SUPERSEDED, LEFT, STOPPED -> false;
            case ALONE, JOINING, SEEKING, JOINED, ISOLATED -> true;
        };
    }

    private static Set<Origin> origins(List<Member> view) {
        return view.stream().map(Member::origin).collect(Collectors.toSet());
    }

    /** Stops the members that this cluster has started. */
    @Override
    public void close() {
        Flux.fromIterable(started).flatMap(Grapevine::stop).blockLast(TIMEOUT);
    }
}
