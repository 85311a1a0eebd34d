package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** Reads in spells that outlast a lease, and on every instance at the moment that a write takes effect. */
@NullMarked
abstract class ReadLeaseWorkload extends Workload {

    ReadLeaseWorkload(SwarmRun run) {
        super(run, Column.READ_YOUR_WRITES);
    }

    abstract void write(Instance writer, SimulationRandom random);

    abstract void read(Instance reader, SimulationRandom random);

    /** Most calls are spent around faults, starts and stops. */
    @Override
    final void act(Instance instance, SimulationRandom random) {
        boolean isCalm = timeline.during(now(), now()).noneMatch(outage -> outage.to() + 2_000 > now())
                && timeline.instances.stream()
                        .allMatch(other -> other.exitedAt < now() || other.served(now() - 2_000, now()));
        if (plan.has(Feature.BUSY) && isCalm && random.nextInt(4) > 0) {
            return;
        }
        read(instance, random);
        repeat(instance, 3, 200, random, () -> read(instance, random));
        repeat(instance, 1, 160, random, () -> write(instance, random));
    }

    private void repeat(Instance instance, int times, int maxPause, SimulationRandom random, Runnable call) {
        Mono.defer(() -> instance.delay(random.nextInt(maxPause)))
                .filter(due -> instance.makesCalls)
                .repeat(times - 1)
                .subscribe(due -> call.run(), run::fail);
    }

    /** The first reads renew the leases and fill the caches. */
    final void writeInDestroyMethods(Instance instance, SimulationRandom random) {
        for (int write = 0; write < 2; write++) {
            Mono<?> reads = Mono.fromRunnable(() -> readEverywhere(random)).then(instance.delay(50));
            instance.delay(random.nextLong(FaultInjector.DESTRUCTION - 700))
                    .thenMany(reads.repeat(2))
                    .subscribe(null, run::fail, () -> write(instance, random));
        }
    }

    /** A paused instance reads as soon as it wakes, and a starting one before it is ready. */
    final void readEverywhere(SimulationRandom random) {
        running().stream()
                .filter(reader -> reader.origin != null)
                .forEach(reader -> repeat(reader, 1, 1, random, () -> read(reader, random)));
    }

    final List<Instance> running() {
        return timeline.instances.stream().filter(Instance::isRunning).toList();
    }

    /** Records a write that completes now. It has waited for the instances that it could reach. */
    final Copies completed(Instance writer, long began) {
        return new Copies(timeline, writer, reachedSince(writer, began));
    }

    final List<Instance> reachedSince(Instance writer, long began) {
        return running().stream()
                .filter(other -> other.readyAt <= began
                        && !mayAwaitDial(writer, other, began)
                        && timeline.wereConnected(writer, other, began, now()))
                .toList();
    }

    /** A seed that starts while no other is in reach can be ready before some members have dialled it again. */
    final boolean mayAwaitDial(Instance one, Instance other, long time) {
        long start = Math.max(one.startedAt, other.startedAt);
        return !plan.has(Feature.CHANGING_SEEDS)
                && time < start + 2 * Timeline.TRANSFER
                && timeline.instances.stream()
                        .noneMatch(seed -> seed.host < (plan.has(Feature.ONE_SEED) ? 1 : 2)
                                && seed.served(start - Timeline.TRANSFER, start)
                                && timeline.wereConnected(seed, one, start, start)
                                && timeline.wereConnected(seed, other, start, start));
    }

    final Waiver unlessStarting(Instance reader) {
        long began = now();
        return unless("it was starting", () -> reader.readyAt > began);
    }

    /** No exception to majorities takes a write from an instance that has it. */
    final Waiver unlessRefounded(Instance reader, long began, Copies write) {
        Waiver refounded = run.voters.inMemory.unlessRefoundedSince(write.at - Timeline.TRANSFER);
        return unless(refounded.reason(), () -> refounded.applies().getAsBoolean() && !write.isHeldBy(reader, began));
    }

    /** Returns whether an instance may have declared another dead, or not have met it. Its own pause removes nobody. */
    final boolean mayHaveLost(Instance one, Instance other, long since) {
        long met = Math.max(one.readyAt, other.readyAt);
        return !one.equals(other)
                && (mayAwaitDial(one, other, since)
                        || timeline.during(since, now())
                                .filter(outage -> outage.separates(one, other))
                                .anyMatch(outage -> outage.from() <= met
                                        || other.leftAt <= now()
                                        || (outage.mayCauseRemovalBy(now())
                                                && (outage.kind() != Fault.Kind.PAUSE
                                                        || outage.victims().test(other.host)))));
    }

    /** Each read is checked when it ends. */
    @Override
    void verify() {}
}
