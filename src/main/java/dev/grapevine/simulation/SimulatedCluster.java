package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.membership.Origin;
import dev.grapevine.simulation.network.FrameCarrier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A cluster of real nodes that run on one thread in virtual time, over a simulated network with fault injection.
 *
 * <pre>{@code
 * SimulatedCluster cluster = SimulatedCluster.builder().members(5).seed(42).start();
 * cluster.awaitMembership(Duration.ofSeconds(10));
 * cluster.crash(4);
 * cluster.advance(Duration.ofSeconds(20));
 * assertThat(cluster.node(0).members()).hasSize(4);
 * }</pre>
 *
 * <p>Time advances only in {@link #advance}, {@link #runUntil} and the {@code await} methods, on the caller's thread.
 * Use the cluster from one thread at a time.
 *
 * <p>Invariants are checked at each step: no member is declared dead without cause, and no dead member wrongly
 * reappears. A violation fails the call with a {@link SimulationFailure} that includes the seed. See
 * {@code docs/guide/testing.md}.
 *
 * <p>So that runs are reproducible, simulated members never release the topics and stores that they have opened, and
 * their budgets do not depend on the heap. Set {@code stateBudget} to test that limit.
 */
public final class SimulatedCluster {

    private static final int SEEDS = 3;

    private final SimulatedClusterBuilder config;
    private final SimulationContext context;
    private final Faults faults;
    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final List<BiConsumer<Integer, Grapevine>> startHooks = new ArrayList<>();
    private final List<BiConsumer<Integer, Boolean>> exitHooks = new ArrayList<>();
    private List<String> seeds;

    SimulatedCluster(SimulatedClusterBuilder config) {
        this.config = config;
        FrameCarrier carrier = config.encoding ? FrameCarrier.encoding() : FrameCarrier.BY_REFERENCE;
        this.context = new SimulationContext(config.seed, config.replay, config.links, carrier);
        context.network().conditions().latency(config.latency, config.jitter);
        this.faults = new Faults(context.network(), context.log(), new Nodes());
        addNodes(config.members);
        seeds = addresses(nodes.subList(0, Math.min(config.seedMembers > 0 ? config.seedMembers : SEEDS, size())));
        nodes.forEach(this::begin);
    }

    /**
     * Returns a new builder.
     *
     * @return a builder, preset to three members and seed 1
     */
    public static SimulatedClusterBuilder builder() {
        return new SimulatedClusterBuilder();
    }

    /**
     * Adds members until there are this many, running or not. They start as virtual time advances.
     *
     * <p>Existing partitions do not include them. From then on, all members are seeds, up to the newest {@value GrapevineBuilder#MAX_SEEDS}, so
     * that a member can join after the initial ones are gone. {@linkplain SimulatedClusterBuilder#seedMembers Fixed seeds} stay.
     *
     * @param members the new {@linkplain #size() size}
     * @throws IllegalArgumentException if that is less than the current size, or more than {@value
     *     SimulatedClusterBuilder#MAX_MEMBERS}
     */
    public void grow(int members) {
        if (members < size() || members > SimulatedClusterBuilder.MAX_MEMBERS) {
            throw new IllegalArgumentException("members must be between " + size() + " and "
                    + SimulatedClusterBuilder.MAX_MEMBERS + ", but was " + members);
        }
        context.log().note(context.scheduler().nanos(), "grow to " + members + " members");
        int first = size();
        addNodes(members);
        if (config.seedMembers == 0) {
            seeds = addresses(nodes.subList(Math.max(0, members - GrapevineBuilder.MAX_SEEDS), members));
        }
        nodes.subList(first, members).forEach(this::begin);
    }

    private void addNodes(int members) {
        while (size() < members) {
            SimulatedNode node = new SimulatedNode(context, context.addHost(), config);
            nodes.add(node);
            context.members().add(node);
        }
    }

    private static List<String> addresses(List<SimulatedNode> nodes) {
        return nodes.stream().map(node -> node.host().address().toString()).toList();
    }

    private void begin(SimulatedNode node) {
        boolean areSeedsExhaustive = config.seedMembers == 0 && (time().isZero() || seeds.size() == size());
        Grapevine started =
                config.seedProviders == null ? node.start(seeds, areSeedsExhaustive) : node.start(List.of(), false);
        startHooks.forEach(hook -> hook.accept(node.index(), started));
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
     * Returns a member. A restart replaces it with a new object.
     *
     * @param index the zero-based index
     * @return the member
     */
    public Grapevine node(int index) {
        return nodes.get(index).grapevine();
    }

    /**
     * Returns whether a member is running, that is, has not crashed or stopped. A stalled member counts as running.
     *
     * @param index the zero-based index
     * @return true if it is running
     */
    public boolean isRunning(int index) {
        return nodes.get(index).isRunning();
    }

    /**
     * Returns a member's current identity, as its peers know it. With storage, the epoch is final once it has bound.
     *
     * @param index the zero-based index
     * @return its id and epoch
     */
    public Origin origin(int index) {
        return nodes.get(index).origin();
    }

    /**
     * Returns a member's disk, which stays the same across restarts.
     *
     * @param index the zero-based index
     * @return the disk
     * @throws IllegalStateException if the cluster has no {@linkplain SimulatedClusterBuilder#storage storage}
     */
    public SimulatedDisk disk(int index) {
        SimulatedNode node = nodes.get(index);
        if (!node.hasStorage()) {
            throw new IllegalStateException(
                    "Node " + index + " has no disk: set storage(...) on the cluster's builder");
        }
        return node.disk();
    }

    SimulatedNode simulatedNode(int index) {
        return nodes.get(index);
    }

    SimulatedClusterBuilder config() {
        return config;
    }

    SimulationContext context() {
        return context;
    }

    /** Records an unexpected error, which fails the call that is advancing time. */
    void broken(Throwable error) {
        context.network().broken(error);
    }

    String life(int index) {
        return nodes.get(index).life();
    }

    /**
     * Returns the virtual time since the simulation began.
     *
     * @return the elapsed time
     */
    public Duration time() {
        return Duration.ofNanos(context.scheduler().nanos());
    }

    /**
     * Returns the cluster's scheduler, for timed operators in tests.
     *
     * @return the scheduler
     */
    public SimulationScheduler scheduler() {
        return context.scheduler();
    }

    /**
     * Returns a scheduler of a member's current process, for handlers. Its tasks pause and die with that process.
     *
     * @param index the zero-based index
     * @return the scheduler
     */
    public Scheduler scheduler(int index) {
        return nodes.get(index).host().process().parallel();
    }

    /**
     * Advances virtual time.
     *
     * @param duration the amount of time
     * @throws SimulationFailure if an invariant is violated meanwhile
     */
    public void advance(Duration duration) {
        runUntil(() -> false, duration);
    }

    /**
     * Advances virtual time until a condition holds.
     *
     * @param condition evaluated after each step; must have no side effects
     * @param deadline the maximum virtual time to wait
     * @return whether the condition held in time
     * @throws SimulationFailure if an invariant is violated meanwhile
     */
    public boolean runUntil(BooleanSupplier condition, Duration deadline) {
        return context.runUntil(condition, deadline);
    }

    /**
     * Subscribes to a {@code Mono} and advances time until it terminates, like {@code block()} in virtual time.
     *
     * @param what the {@code Mono} to wait for
     * @param deadline the maximum virtual time to wait
     * @param <T> the type of the result
     * @return the result, or null if it is empty; an error is thrown as by {@code block()}
     * @throws SimulationFailure if it does not terminate in time, or an invariant is violated meanwhile
     */
    public <T> @Nullable T await(Mono<T> what, Duration deadline) {
        CompletableFuture<T> result = what.toFuture();
        if (!runUntil(result::isDone, deadline)) {
            result.cancel(true);
            throw failure("did not complete within " + deadline + ": " + what);
        }
        return Mono.fromFuture(result).block();
    }

    /**
     * Advances virtual time until every running member sees exactly the running members.
     *
     * @param deadline the maximum virtual time to wait
     * @throws SimulationFailure if membership does not converge in time
     */
    public void awaitMembership(Duration deadline) {
        if (!runUntil(() -> membershipDifference() == null, deadline)) {
            throw failure("no convergence within " + deadline + ", " + Objects.requireNonNull(membershipDifference()));
        }
    }

    @Nullable String membershipDifference() {
        return MembershipMonitor.difference(nodes, SimulatedNode::view);
    }

    /**
     * Returns the number of bytes that one member has sent to another, whether or not they arrived.
     *
     * @param from the sender
     * @param to the receiver
     * @return the sum of the frames' estimated sizes
     */
    public long bytesSent(int from, int to) {
        return context.network().conditions().bytesSent(from, to);
    }

    /**
     * Returns the fault injector of this cluster.
     *
     * @return the fault injector
     */
    public Faults faults() {
        return faults;
    }

    /**
     * Blocks all traffic between two groups; see {@link Faults#partition}.
     *
     * @param one the first group
     * @param other the second group
     * @return a handle that heals the partition
     */
    public Partition partition(Set<Integer> one, Set<Integer> other) {
        return faults.partition(one, other);
    }

    /**
     * Blocks all traffic from one group to another; see {@link Faults#partitionOneWay}.
     *
     * @param from the members whose frames are blocked
     * @param to the members that do not receive them
     * @return a handle that heals the partition
     */
    public Partition partitionOneWay(Set<Integer> from, Set<Integer> to) {
        return faults.partitionOneWay(from, to);
    }

    /**
     * Kills a member's process, see {@link Faults#crash}.
     *
     * @param node the member
     */
    public void crash(int node) {
        faults.crash(node);
    }

    /**
     * Restarts a member that has crashed or stopped; see {@link Faults#restart}.
     *
     * @param node the member
     */
    public void restart(int node) {
        faults.restart(node);
    }

    /**
     * Restarts a member under a new id, as a real process does by default. It keeps its address and its disk.
     *
     * @param node the index of a member that has crashed or stopped
     * @throws IllegalStateException if the member is running
     */
    public void replace(int node) {
        if (isRunning(node)) {
            throw new IllegalStateException("Node " + node + " is running; crash or stop it first");
        }
        nodes.get(node).renewId();
        restart(node);
    }

    /**
     * Pauses a member's process; see {@link Faults#stall}.
     *
     * @param node the member
     * @param duration the length of the pause
     */
    public void stall(int node, Duration duration) {
        faults.stall(node, duration);
    }

    /** Ends all faults, see {@link Faults#heal}. */
    public void heal() {
        faults.heal();
    }

    /**
     * Stops a member gracefully, so that it announces its leave. The shutdown proceeds as virtual time advances.
     *
     * @param index the zero-based index
     */
    public void stop(int index) {
        SimulatedNode node = nodes.get(index);
        if (node.isRunning()) {
            context.log().note(context.scheduler().nanos(), "stop node " + index);
            node.endLife();
            exitHooks.forEach(hook -> hook.accept(index, false));
            node.grapevine().stop().subscribe(nothing -> {}, context.network()::broken);
        }
    }

    /**
     * Plays a fault schedule, starting at the current virtual time.
     *
     * @param schedule the faults and their times
     */
    public void play(FaultSchedule schedule) {
        schedule.play(context.scheduler(), faults);
    }

    /**
     * Calls a hook for each running member, and for each member that starts later, for example to subscribe on it.
     *
     * @param hook receives the member's index and the member
     */
    public void onStart(BiConsumer<Integer, Grapevine> hook) {
        startHooks.add(hook);
        for (SimulatedNode node : nodes) {
            if (node.isRunning()) {
                hook.accept(node.index(), node.grapevine());
            }
        }
    }

    /** Calls the hook with the index of each member that exits, and whether it crashed. */
    void onExit(BiConsumer<Integer, Boolean> hook) {
        exitHooks.add(hook);
    }

    /**
     * Reports a violated invariant, so that the call that is advancing time fails after the current step.
     *
     * <p>Use it in checkers that run inside pipelines, where an exception would only terminate a stream.
     *
     * @param violation a description of the violation
     */
    public void report(String violation) {
        context.violations().accept(violation);
    }

    /**
     * Adds an entry to the trace, and thus to its hash.
     *
     * @param node the member's index, or -1 for the whole cluster
     * @param kind a one-word category
     * @param content the details, which must be the same in every process
     */
    public void trace(int node, String kind, String content) {
        context.trace(node, kind, content);
    }

    /**
     * Returns a hash of all observable steps.
     *
     * <p>The same seed and the same calls yield the same hash, in every process and on every JDK.
     *
     * @return the hash
     */
    public long traceHash() {
        return context.traceHash();
    }

    /**
     * Creates a failure of this run, for the caller to throw.
     *
     * @param problem a description of the problem
     * @return an error that includes the seed, the faults and the last steps
     */
    public SimulationFailure failure(String problem) {
        return context.failure(problem);
    }

    private final class Nodes implements Faults.NodeControl {

        @Override
        public boolean isRunning(int node) {
            return nodes.get(node).isRunning();
        }

        @Override
        public void crash(int node) {
            nodes.get(node).endLife();
            exitHooks.forEach(hook -> hook.accept(node, true));
            context.network().crash(nodes.get(node).host());
        }

        @Override
        public void restart(int node) {
            endShutdown(node);
            begin(nodes.get(node));
        }

        @Override
        public void cutPower(int node) {
            endShutdown(node);
            nodes.get(node).disk().cutPower();
        }

        @Override
        public void healDisks() {
            nodes.forEach(node -> node.disk().heal());
        }

        /** A member that was stopped may still be shutting down. */
        private void endShutdown(int node) {
            if (!nodes.get(node).host().process().isKilled()) {
                context.network().crash(nodes.get(node).host());
            }
        }
    }
}
