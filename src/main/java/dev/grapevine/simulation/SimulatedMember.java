package dev.grapevine.simulation;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.simulation.network.SimulatedHost;
import java.util.concurrent.TimeUnit;

/** A simulated member across restarts: it keeps its id, and gets a new process and epoch for each run ("life"). */
abstract class SimulatedMember {

    /** 2020-01-01, the wall time at which every simulation begins. */
    private static final long FIRST_MILLIS = 1_577_836_800_000L;

    private final SimulationContext context;
    private final String name;
    private final long skew;
    private MemberId id;
    private SimulatedHost host;
    private int lives;
    private long epoch;
    private boolean running;

    SimulatedMember(SimulationContext context, SimulatedHost host, long skewMillis) {
        this(context, host, skewMillis, "node " + host.index());
    }

    /** The id is derived from the name, so a host can be reused by a different member. */
    SimulatedMember(SimulationContext context, SimulatedHost host, long skewMillis, String name) {
        this.context = context;
        this.host = host;
        this.name = name;
        SimulationRandom random = SimulationRandom.derive(context.seed(), name);
        this.id = new MemberId(random.nextLong(), random.nextLong());
        this.skew = random.nextLong(skewMillis + 1);
    }

    /** Sets the host on which the member starts next. */
    final void moveTo(SimulatedHost other) {
        host = other;
    }

    /** Gives the member a new id for its next run. */
    final void renewId() {
        SimulationRandom random = SimulationRandom.derive(context.seed(), "id of " + name + " after life " + lives);
        id = new MemberId(random.nextLong(), random.nextLong());
    }

    /** Begins a run with a new process and a higher epoch. */
    final void beginLife() {
        if (host.process().isKilled()) {
            host.restart(context.scheduler().hostProcess(host.index()));
        }
        if (lives > 0) {
            context.members().forget(life());
        }
        lives++;
        epoch = Math.max(epoch() + 1, wallMillis());
        running = true;
    }

    final void endLife() {
        running = false;
        if (isEpochDecided()) {
            context.members().ended(origin());
        }
    }

    /** Returns the epoch of the current or last run, or the proposed one if it is not decided. */
    long epoch() {
        return epoch;
    }

    /** Returns false while the member may still choose another epoch than the proposed one. */
    boolean isEpochDecided() {
        return true;
    }

    final long wallMillis() {
        return FIRST_MILLIS + context.scheduler().now(TimeUnit.MILLISECONDS) + skew + host.clockMillis();
    }

    /** Returns a random generator that is specific to the current run. */
    final SimulationRandom random() {
        return SimulationRandom.derive(context.seed(), "chance of " + name + " in life " + lives);
    }

    final SimulationContext context() {
        return context;
    }

    final SimulatedHost host() {
        return host;
    }

    final int index() {
        return host.index();
    }

    final boolean isRunning() {
        return running;
    }

    final MemberId id() {
        return id;
    }

    /** Returns the id and epoch of the current or last run. */
    final Origin origin() {
        return new Origin(id, epoch());
    }

    /** Returns a label for the current run, used in messages and as a key by checkers. */
    final String life() {
        return name + (lives > 1 ? " (start " + lives + ")" : "");
    }
}
