package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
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

/**
 * This cluster runs real nodes in one thread and in virtual time, over a network that you can break.
 *
 * <pre>{@code
 * SimulatedCluster cluster = SimulatedCluster.builder().members(5).seed(42).start();
 * cluster.awaitMembership(Duration.ofSeconds(10));
 * cluster.crash(4);
 * cluster.advance(Duration.ofSeconds(20));
 * assertThat(cluster.node(0).members()).hasSize(4);
 * }</pre>
 *
 * <p>Time passes only in {@link #advance}, {@link #runUntil} and the methods that wait, on the caller's thread. Use the cluster from one
 * thread at a time.
 *
 * <p>Each step is checked: nobody is declared dead without a cause, and nobody rises from the dead. A broken promise fails the call with a
 * {@link SimulationFailure}, which names the seed. The manual has more: {@code docs/testing.md}.
 */
public final class SimulatedCluster {

    private static final int SEEDS = 3;

    private final SimulationContext context;
    private final Faults faults;
    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final List<String> seeds = new ArrayList<>();
    private final List<BiConsumer<Integer, Grapevine>> startHooks = new ArrayList<>();
    private final List<BiConsumer<Integer, Boolean>> exitHooks = new ArrayList<>();

    SimulatedCluster(SimulatedClusterBuilder config) {
        FrameCarrier carrier = config.encoding ? FrameCarrier.encoding() : FrameCarrier.BY_REFERENCE;
        this.context = new SimulationContext(config.seed, config.replay, config.links, carrier);
        context.network().conditions().latency(config.latency, config.jitter);
        this.faults = new Faults(context.network(), context.log(), new Nodes());
        for (int i = 0; i < config.members; i++) {
            SimulatedNode node = new SimulatedNode(context, context.addHost(), config);
            nodes.add(node);
            context.members().add(node);
            if (i < SEEDS) {
                seeds.add(node.host().address().toString());
            }
        }
        nodes.forEach(this::begin);
    }

    /**
     * Begins a cluster.
     *
     * @return a builder for three members with seed 1
     */
    public static SimulatedClusterBuilder builder() {
        return new SimulatedClusterBuilder();
    }

    private void begin(SimulatedNode node) {
        Grapevine started = node.start(List.copyOf(seeds));
        startHooks.forEach(hook -> hook.accept(node.index(), started));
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
     * Returns a member. After a restart it is another object.
     *
     * @param index from 0
     * @return the member
     */
    public Grapevine node(int index) {
        return nodes.get(index).grapevine();
    }

    /**
     * Tells whether a member runs, which is so until it crashes or stops. A stalled one runs.
     *
     * @param index from 0
     * @return true if it runs
     */
    public boolean isRunning(int index) {
        return nodes.get(index).isRunning();
    }

    /**
     * Returns the present life of a member as its peers know it.
     *
     * @param index from 0
     * @return its id and epoch
     */
    public Origin origin(int index) {
        return nodes.get(index).origin();
    }

    SimulationContext context() {
        return context;
    }

    /** Something that must never happen did: the call that lets time pass fails with it. */
    void broken(Throwable error) {
        context.network().broken(error);
    }

    String life(int index) {
        return nodes.get(index).life();
    }

    /**
     * Returns the virtual time since the beginning.
     *
     * @return the time
     */
    public Duration time() {
        return Duration.ofNanos(context.scheduler().nanos());
    }

    /**
     * Returns the scheduler of the cluster, for timed operators in tests.
     *
     * @return the scheduler
     */
    public SimulationScheduler scheduler() {
        return context.scheduler();
    }

    /**
     * Lets time pass.
     *
     * @param duration how much time
     * @throws SimulationFailure if a promise was broken meanwhile
     */
    public void advance(Duration duration) {
        runUntil(() -> false, duration);
    }

    /**
     * Lets time pass until a condition holds.
     *
     * @param condition is asked after each step, and must not change anything
     * @param deadline how much time may pass
     * @return whether it held in time
     * @throws SimulationFailure if a promise was broken meanwhile
     */
    public boolean runUntil(BooleanSupplier condition, Duration deadline) {
        return context.runUntil(condition, deadline);
    }

    /**
     * Subscribes and lets time pass until the result is there: {@code block()} in virtual time.
     *
     * @param what gives the result
     * @param deadline how much time may pass at the most
     * @param <T> type of the result
     * @return the result, or null if there is none; an error is thrown as {@code block()} does
     * @throws SimulationFailure if it is not done in time, or a promise was broken meanwhile
     */
    public <T> @Nullable T await(Mono<T> what, Duration deadline) {
        CompletableFuture<T> result = what.toFuture();
        if (!runUntil(result::isDone, deadline)) {
            result.cancel(true);
            throw failure("not done within " + deadline + ": " + what);
        }
        return Mono.fromFuture(result).block();
    }

    /**
     * Lets time pass until every running member sees exactly the running members.
     *
     * @param deadline how much time may pass
     * @throws SimulationFailure if they do not agree in time
     */
    public void awaitMembership(Duration deadline) {
        if (!runUntil(() -> membershipDifference() == null, deadline)) {
            throw failure("no agreement within " + deadline + ", " + Objects.requireNonNull(membershipDifference()));
        }
    }

    @Nullable String membershipDifference() {
        return MembershipMonitor.difference(nodes, SimulatedNode::view);
    }

    /**
     * Counts the bytes that one member has sent to another, arrived or not.
     *
     * @param from a member
     * @param to another member
     * @return bytes, by the frames' estimated sizes
     */
    public long bytesSent(int from, int to) {
        return context.network().conditions().bytesSent(from, to);
    }

    /**
     * Returns the methods that break this cluster.
     *
     * @return the faults
     */
    public Faults faults() {
        return faults;
    }

    /**
     * Lets nothing through between two groups, see {@link Faults#partition}.
     *
     * @param one members
     * @param other members
     * @return heals it
     */
    public Partition partition(Set<Integer> one, Set<Integer> other) {
        return faults.partition(one, other);
    }

    /**
     * Lets nothing through from one group to another, see {@link Faults#partitionOneWay}.
     *
     * @param from members whose frames do not arrive
     * @param to members that do not hear them
     * @return heals it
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
     * Starts a member again that has crashed or stopped, see {@link Faults#restart}.
     *
     * @param node the member
     */
    public void restart(int node) {
        faults.restart(node);
    }

    /**
     * Holds up a member's process for a time, see {@link Faults#stall}.
     *
     * @param node the member
     * @param duration how long
     */
    public void stall(int node, Duration duration) {
        faults.stall(node, duration);
    }

    /** Ends all faults, see {@link Faults#heal}. */
    public void heal() {
        faults.heal();
    }

    /**
     * Stops a member, which tells the others that it leaves. That takes virtual time.
     *
     * @param index from 0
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
     * Plays a schedule of faults, from this moment on.
     *
     * @param schedule the faults and their times
     */
    public void play(FaultSchedule schedule) {
        schedule.play(context.scheduler(), faults);
    }

    /**
     * Calls a function for each member that runs, and again for each that starts later, so that it can subscribe there.
     *
     * @param hook takes the member's number and the member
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
     * Reports a broken promise, so that the call that lets time pass fails after this step.
     *
     * <p>Use it in checkers that are called inside pipelines, where an exception would only end a stream.
     *
     * @param violation what is wrong, in words
     */
    public void report(String violation) {
        context.violations().accept(violation);
    }

    /**
     * Adds an entry to the trace, and so to its hash.
     *
     * @param node the member's number, or -1
     * @param kind a word
     * @param content must be the same in each process
     */
    public void trace(int node, String kind, String content) {
        context.trace(node, kind, content);
    }

    /**
     * Returns a hash over every step that could be observed.
     *
     * <p>The same seed and the same calls give the same hash, in each process and on each JDK.
     *
     * @return the hash
     */
    public long traceHash() {
        return context.traceHash();
    }

    /**
     * Creates a failure of this run, for you to throw.
     *
     * @param problem what is wrong, in words
     * @return an error that names the seed, the faults and the last steps
     */
    public SimulationFailure failure(String problem) {
        return context.failure(problem);
    }

    private final class Nodes implements NodeControl {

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
            if (!nodes.get(node).host().process().isKilled()) {
                context.network().crash(nodes.get(node).host()); // it had been stopped, and was perhaps not quite done
            }
            begin(nodes.get(node));
        }
    }
}
