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
 * A cluster of real nodes that run in this process, on free loopback ports.
 *
 * <pre>{@code
 * try (LoopbackCluster cluster = LoopbackCluster.start(3)) {
 *     cluster.node(0).topic("prices", Codecs.utf8()).publish("42").block();
 * }
 * }</pre>
 *
 * <p>A {@link dev.grapevine.simulation.SimulatedCluster} is faster, deterministic, and supports fault injection.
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
     * Starts a cluster, and waits until all members see each other.
     *
     * @param members the number of members, at least 1
     * @return the cluster
     */
    public static LoopbackCluster start(int members) {
        if (members < 1) {
            throw new IllegalArgumentException("members must be at least 1, but was " + members);
        }
        String name = newName();
        LoopbackCluster cluster = new LoopbackCluster(() -> Grapevine.builder(name));
        cluster.grow(members);
        return cluster;
    }

    /**
     * Creates a cluster around one node, which the caller starts and stops.
     *
     * @param node the node, which must be running before {@link #grow} is called
     * @param builders supplies the builders of further members; their names, addresses and seeds are overwritten
     * @return the cluster
     */
    public static LoopbackCluster around(Grapevine node, Supplier<GrapevineBuilder> builders) {
        LoopbackCluster cluster = new LoopbackCluster(builders);
        cluster.nodes.add(node);
        return cluster;
    }

    /**
     * Returns a cluster name that is unique on this machine.
     *
     * @return the name
     */
    public static String newName() {
        return "test-" + ProcessHandle.current().pid() + "-" + CLUSTERS.incrementAndGet();
    }

    /**
     * Starts further members, and waits until all members see each other.
     *
     * @param members the target size, including members that have stopped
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
     * @param index the zero-based index, in start order
     * @return the member
     */
    public Grapevine node(int index) {
        return nodes.get(index);
    }

    /**
     * Returns the number of members, running or not.
     *
     * @return the size
     */
    public int size() {
        return nodes.size();
    }

    /**
     * Waits until every running member sees exactly the running members.
     *
     * @param deadline the maximum time to wait
     * @throws IllegalStateException if membership does not converge in time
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
                    "Membership did not converge within " + deadline + "; current views: "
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
