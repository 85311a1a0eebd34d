package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Writes keys once and removes some of them, overwrites shared keys, counts, and reads from a majority. */
final class MapWorkload extends Workload {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private record Write(String key, Instance writer, long at) {}

    private final List<Write> puts = new ArrayList<>();
    private final List<Write> removals = new ArrayList<>();
    private final List<Write> additions = new ArrayList<>();
    private final List<String> confirmed = new ArrayList<>();
    private final Set<String> removing = new HashSet<>();
    private int keys;
    private int attemptedAdditions;

    MapWorkload(SwarmRun run) {
        super(run, Column.WRITES);
    }

    @Override
    void start(Instance instance) {
        Set<String> removed = new HashSet<>();
        map(instance)
                .changes()
                .subscribe(
                        change -> {
                            if (change.isRemoval()) {
                                removed.add(change.key());
                                audit.check(
                                        "only removed entries disappear",
                                        removing.contains(change.key()),
                                        () -> change.key() + " at " + instance);
                            } else {
                                audit.check(
                                        "a removed entry does not reappear",
                                        !removed.contains(change.key()),
                                        () -> change.key() + " at " + instance);
                            }
                        },
                        run::fail);
        List<Instance> sources = timeline.servingSince(now());
        List<Write> held = puts.stream()
                .filter(put -> sources.stream().allMatch(source -> has(source, put.key)))
                .toList();
        if (!sources.isEmpty()) {
            instance.node.ready().subscribe(null, stopped -> {}, () -> verifyInitialSync(instance, sources, held));
        }
    }

    private void verifyInitialSync(Instance instance, List<Instance> sources, List<Write> held) {
        List<Write> missing =
                held.stream().filter(put -> !has(instance, put.key)).toList();
        audit.check(
                "a ready member has the cluster's state",
                missing.isEmpty(),
                () -> instance + " lacks " + missing.size() + " of " + held.size() + " entries at " + now()
                        + ", such as " + missing.get(0),
                unless("its sources have left", () -> sources.stream().allMatch(source -> source.leftAt <= now())),
                unless(
                        "it could reach no source",
                        () -> !timeline.isConnectedSince(instance.startedAt)
                                && (instance.node.initialSync().stage() == InitialSync.Stage.TIMED_OUT
                                        || sources.stream()
                                                .noneMatch(source -> instance.seen.containsKey(source.origin)))));
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        String key = "key-" + ++keys;
        switch (random.nextInt(plan.has(Feature.EXPECTED_MEMBERS) ? 7 : 5)) {
            case 0, 1 ->
                call(
                        instance,
                        "put",
                        PROMPT,
                        map(instance).put(key, payload(keys, random)).doOnSuccess(done -> {
                            puts.add(new Write(key, instance, now()));
                            if (instance.leftAt > now()) {
                                expectEverywhere("a write arrives promptly", instance, key, reader -> has(reader, key));
                            }
                        }));
            case 2 -> remove(instance, "key-" + random.nextInt(keys));
            case 3 ->
                call(
                        instance,
                        "update",
                        PROMPT,
                        shared(instance).update("key-" + random.nextInt(2), old -> old == null ? key : null));
            case 4 -> {
                attemptedAdditions++;
                call(
                        instance,
                        "add",
                        PROMPT,
                        instance.node
                                .counter("visits")
                                .add(1)
                                .doOnSuccess(done -> additions.add(new Write(key, instance, now()))));
            }
            case 5 ->
                call(
                        instance,
                        "a majority write",
                        PROMPT,
                        map(instance)
                                .put(key, "confirmed", Replicas.majority(), TIMEOUT)
                                .doOnSuccess(done -> confirmed.add(key)),
                        run.membership.unlessMinority(instance));
            default -> readFromMajority(instance);
        }
    }

    private void remove(Instance instance, String key) {
        if (map(instance).containsKey(key)) {
            removing.add(key);
            call(
                    instance,
                    "remove",
                    PROMPT,
                    map(instance).remove(key).doOnSuccess(done -> removals.add(new Write(key, instance, now()))));
        }
    }

    private void readFromMajority(Instance instance) {
        List<String> earlier = List.copyOf(confirmed);
        call(
                instance,
                "a majority read",
                PROMPT,
                map(instance)
                        .caughtUp(Replicas.majority(), TIMEOUT)
                        .doOnSuccess(done -> earlier.forEach(key -> audit.check(
                                "a majority read sees a confirmed write",
                                has(instance, key),
                                () -> instance + " lacks " + key + " at " + now(),
                                run.membership.unlessRefounded()))),
                run.membership.unlessMinority(instance));
    }

    @Override
    void verify() {
        List<Instance> all = timeline.servingSince(now());
        long surviving = additions.stream()
                .filter(addition -> timeline.survives(addition.writer, addition.at))
                .count();
        for (Instance instance : all) {
            audit.check(
                    "replicas converge",
                    state(instance).equals(state(all.get(0))),
                    () -> instance + " differs from " + all.get(0));
            puts.forEach(put -> audit.check(
                    "a write holds", has(instance, put.key), () -> instance + " lacks " + put, unlessLost(put)));
            removals.forEach(removal -> audit.check(
                    "a removal holds",
                    !map(instance).containsKey(removal.key),
                    () -> instance + " has " + removal,
                    unlessLost(removal)));
            long count = instance.node.counter("visits").value();
            audit.check(
                    "each addition counts once",
                    additions.size() <= count && count <= attemptedAdditions,
                    () -> instance + " counts " + count + " of " + additions.size(),
                    unless("no copy survived", () -> surviving <= count && count <= attemptedAdditions));
        }
    }

    private Waiver unlessLost(Write write) {
        return unless("no copy survived", () -> !timeline.survives(write.writer, write.at));
    }

    private boolean has(Instance instance, String key) {
        return removing.contains(key) || map(instance).containsKey(key);
    }

    private static List<Object> state(Instance instance) {
        return List.of(
                map(instance).snapshot(),
                shared(instance).snapshot(),
                instance.node.counter("visits").value());
    }

    private static ReplicatedMap<String, String> map(Instance instance) {
        return instance.node.map("orders", Codecs.utf8());
    }

    /** Often empty, and written concurrently. */
    private static ReplicatedMap<String, String> shared(Instance instance) {
        return instance.node.map("flags", Codecs.utf8());
    }
}
