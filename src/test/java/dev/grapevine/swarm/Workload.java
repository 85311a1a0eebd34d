package dev.grapevine.swarm;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.storage.StorageException;
import dev.grapevine.swarm.Audit.Waiver;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;

/** Uses one feature on every instance, and checks its guarantees. */
abstract class Workload {

    /** The time within which a call on a healthy cluster completes, apart from its handler. */
    static final long PROMPT = 1_000;

    final SwarmRun run;
    final Plan plan;
    final Timeline timeline;
    final Audit audit;

    private final Column column;
    private final Map<String, Instance> pending = new LinkedHashMap<>();
    private int calls;

    /** The column of the table of fault costs bounds the calls during a fault. */
    Workload(SwarmRun run, Column column) {
        this.column = column;
        this.run = run;
        plan = run.plan;
        timeline = run.timeline;
        audit = run.audit;
    }

    /** Subscribes and registers handlers, before the instance has joined. */
    abstract void start(Instance instance);

    /** Makes one call on an instance that is ready. */
    abstract void act(Instance instance, SimulationRandom random);

    /** Makes the last calls of an instance, at the end of its drain. */
    void actLast(Instance instance, SimulationRandom random) {
        act(instance, random);
    }

    /** Starts the destroy methods of an instance whose node is detached. */
    void destroy(Instance instance, SimulationRandom random) {}

    /** Checks the end state, once the cluster has healed and been silent. */
    abstract void verify();

    /** Cancels subscriptions that would keep the finished run in memory. */
    void close() {}

    final void verifyCalls() {
        pending.values().removeIf(caller -> !caller.isRunning());
        audit.check("every call ends", pending.isEmpty(), () -> pending.keySet().toString());
    }

    /** Subscribes to a call. Among a healthy majority, it must succeed within the limit plus the cost of the faults. */
    final void call(Instance caller, String name, long limit, Mono<?> call, Waiver... waivers) {
        Waiver unhealthy = timeline.unlessUnhealthy(now(), caller);
        subscribe(caller, name, limit, call, end -> Stream.concat(Stream.of(unhealthy), Stream.of(waivers)));
    }

    /** Subscribes to a call that needs a majority of the voters. Those can be fewer than a majority of the instances. */
    final void callMajority(Instance caller, String name, long limit, Mono<?> call, Waiver... waivers) {
        long began = now();
        Waiver unhealthy = plan.isSelfSizing()
                ? Audit.unless("its caller was struck", () -> !timeline.isHealthy(caller, began))
                : timeline.unlessUnhealthy(began, caller);
        Waiver minority = run.voters.unlessMinoritySince(began);
        subscribe(caller, name, limit, call, end -> Stream.concat(Stream.of(unhealthy, minority), Stream.of(waivers)));
    }

    /** Subscribes to a call that needs no other member, or gives up on them. It must succeed on a minority side too. */
    final void callLocal(Instance caller, String name, long limit, Mono<?> call) {
        long began = now();
        subscribe(
                caller,
                name,
                limit,
                call,
                end -> Stream.of(
                        Audit.upTo(
                                "its caller was paused or starved",
                                () -> end.isOnComplete()
                                        && began <= caller.pausedUntil + PROMPT
                                        && isWithin(limit + PROMPT, caller.pausedUntil)),
                        Audit.upTo(
                                "its caller's disk was full",
                                () -> end.getThrowable() instanceof StorageException
                                        && plan.has(Feature.SYNC_ALWAYS)
                                        && timeline.hadFullDisk(caller.host))));
    }

    private void subscribe(
            Instance caller, String name, long limit, Mono<?> call, Function<Signal<Void>, Stream<Waiver>> waivers) {
        long began = now();
        String label = "%s %d of %s at %d".formatted(name, ++calls, caller, began);
        pending.put(label, caller);
        run.offer(Fault.Aim.CALLER, caller);
        call.then()
                .materialize()
                .subscribe(
                        end -> {
                            pending.remove(label);
                            run.offer(Fault.Aim.FINISHER, caller);
                            Waiver stopping = Audit.unless("its caller was stopping", () -> !caller.makesCalls);
                            audit.check(
                                    name + " succeeds promptly",
                                    end.isOnComplete() && isWithin(limit, began),
                                    () -> label + " took " + (now() - began) + " ms: " + end,
                                    Stream.concat(Stream.of(stopping), waivers.apply(end))
                                            .toArray(Waiver[]::new));
                        },
                        run::fail);
    }

    private boolean isWithin(long limit, long began) {
        return now() - began <= limit || now() - began <= limit + timeline.cost(column, began);
    }

    /** Checks that something from a healthy instance reaches all healthy instances promptly. */
    final void expectEverywhere(String promise, Instance source, Object item, Predicate<Instance> hasArrived) {
        long began = now();
        afterCost(began, Timeline.TRANSFER, () -> timeline.servingSince(began)
                .forEach(instance -> audit.check(
                        promise,
                        hasArrived.test(instance),
                        () -> instance + " lacks " + item + " at " + now(),
                        timeline.unlessUnhealthy(began, source, instance))));
    }

    /** Runs an action when a limit, plus the cost of the faults, has passed since a time. */
    final void afterCost(long began, long limit, Runnable action) {
        long remaining = began + limit + timeline.cost(column, began) - now();
        if (remaining > 0) {
            after(remaining, () -> afterCost(began, limit, action));
        } else {
            action.run();
        }
    }

    final void after(long millis, Runnable action) {
        Mono.delay(Duration.ofMillis(millis), run.cluster.scheduler()).subscribe(due -> action.run(), run::fail);
    }

    /** Returns a payload from which {@link #number} recovers the number. Some exceed the size of a chunk. */
    final String payload(int number, SimulationRandom random) {
        boolean isLarge = random.nextInt(25) == 0 && plan.has(Feature.LARGE_PAYLOADS);
        return number + " " + "x".repeat(isLarge ? 60_000 + number % 7 * 10_000 : 200);
    }

    static int number(String payload) {
        return Integer.parseInt(payload, 0, payload.indexOf(' '), 10);
    }

    final long now() {
        return timeline.now();
    }
}
