package dev.grapevine.swarm;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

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

    /** Checks the end state, once the cluster has healed and been silent. */
    abstract void verify();

    final void verifyCalls() {
        pending.values().removeIf(caller -> !caller.isRunning());
        audit.check("every call ends", pending.isEmpty(), () -> pending.keySet().toString());
    }

    /** Subscribes to a call. Among a healthy majority, it must succeed within the limit plus the cost of the faults. */
    final void call(Instance caller, String name, long limit, Mono<?> call, Waiver... waivers) {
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
                            long took = now() - began;
                            audit.check(
                                    name + " succeeds promptly",
                                    end.isOnComplete()
                                            && (took <= limit || took <= limit + timeline.cost(column, began)),
                                    () -> label + " took " + took + " ms: " + end,
                                    Stream.concat(
                                                    Stream.of(timeline.unlessUnhealthy(began, caller), stopping),
                                                    Stream.of(waivers))
                                            .toArray(Waiver[]::new));
                        },
                        run::fail);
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
