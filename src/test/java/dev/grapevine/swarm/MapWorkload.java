package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;
import static dev.grapevine.swarm.Audit.upTo;

import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.Present;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Writes keys once and removes some of them, overwrites others, counts, and tracks presence. */
final class MapWorkload extends Workload {

    private static final long READY_GRACE = 5_000;

    private record Write(String key, Instance writer, long at) {}

    private final List<Write> puts = new ArrayList<>();
    private final List<Write> removals = new ArrayList<>();
    private final List<Write> additions = new ArrayList<>();
    private final Map<Instance, Write> overwrites = new LinkedHashMap<>();

    /** The keys that each instance's stream of changes has shown and not removed. */
    private final Map<Instance, Set<String>> mirrors = new HashMap<>();

    private final Set<String> removing = new HashSet<>();
    private int keys;
    private int attemptedAdditions;

    MapWorkload(SwarmRun run) {
        super(run, Column.WRITES);
    }

    @Override
    void start(Instance instance) {
        Set<String> removed = new HashSet<>();
        Set<String> mirror = new HashSet<>();
        mirrors.put(instance, mirror);
        users(instance).track(instance.toString(), "online").subscribe(null, stopped -> {});
        map(instance)
                .changes()
                .subscribe(
                        change -> {
                            if (change.isRemoval()) {
                                removed.add(change.key());
                                mirror.remove(change.key());
                                audit.check(
                                        "only removed entries disappear",
                                        removing.contains(change.key()),
                                        () -> change.key() + " at " + instance);
                            } else {
                                mirror.add(change.key());
                                audit.check(
                                        "a removed entry does not reappear",
                                        !removed.contains(change.key()),
                                        () -> change.key() + " at " + instance);
                            }
                        },
                        run::fail);
        timeline.predecessor(instance)
                .ifPresent(predecessor ->
                        instance.node.bind().subscribe(null, stopped -> {}, () -> verifyDisk(instance, predecessor)));
        instance.exited.asMono().subscribe(null, run::fail, () -> verifyHandover(instance));
        List<Instance> sources = timeline.servingSince(now());
        List<Write> held = puts.stream()
                .filter(put -> sources.stream().allMatch(source -> has(source, put.key)))
                .toList();
        if (!sources.isEmpty()) {
            instance.node.ready().subscribe(null, stopped -> {}, () -> verifyInitialSync(instance, sources, held));
        }
    }

    private void verifyHandover(Instance leaver) {
        List<Instance> running =
                timeline.instances.stream().filter(Instance::isRunning).toList();
        puts.stream()
                .filter(put -> put.writer == leaver && !leaver.wasKilled && put.at >= leaver.leftAt - Timeline.TRANSFER)
                .forEach(put -> audit.check(
                        "a stop ends after its handover",
                        running.stream().anyMatch(peer -> has(peer, put.key)),
                        () -> "nobody has " + put + " at " + now(),
                        unless("it could reach no member that stayed", () -> !timeline.hadHeir(leaver)),
                        unless("its only heir was killed", () -> mayHaveLostHeir(put))));
    }

    /** One confirmation ends the handover, so a peer that a short fault has separated from the writer may lack the write. */
    private boolean mayHaveLostHeir(Write put) {
        return timeline.instances.stream().anyMatch(peer -> peer.wasKilled && peer.exitedAt >= put.at)
                && timeline.servingSince(put.at).stream()
                        .noneMatch(peer -> timeline.wereConnected(put.writer, peer, put.at, now()));
    }

    /** Runs before the instance joins, so that no peer can hide a loss. */
    private void verifyDisk(Instance instance, Instance predecessor) {
        Predicate<Write> isStored = write -> write.writer == predecessor && write.at <= predecessor.storedUntil;
        puts.stream()
                .filter(isStored)
                .forEach(put -> audit.check(
                        "a restart finds what was stored", has(instance, put.key), () -> instance + " lacks " + put));
        removals.stream()
                .filter(isStored)
                .forEach(removal -> audit.check(
                        "a restart finds what was stored",
                        !map(instance).containsKey(removal.key),
                        () -> instance + " has " + removal));
    }

    private void verifyInitialSync(Instance instance, List<Instance> sources, List<Write> held) {
        List<Write> missing =
                held.stream().filter(put -> !has(instance, put.key)).toList();
        audit.check(
                "a ready member has the cluster's state",
                missing.isEmpty(),
                () -> instance + " lacks " + missing.size() + " of " + held.size() + " entries at " + now()
                        + ", such as " + missing.get(0),
                unless(
                        "it found no source within its grace period",
                        () -> now() >= instance.startedAt + READY_GRACE
                                && sources.stream().allMatch(source -> isHidden(source, instance))));
    }

    /** A slow link hides no source, and neither does the joiner's own pause. */
    private boolean isHidden(Instance source, Instance joiner) {
        return source.leftAt <= now()
                || timeline.during(joiner.startedAt, now())
                        .filter(outage -> outage.separates(source, joiner) && outage.mayCauseRemovalBy(now()))
                        .anyMatch(outage -> outage.isOfNetwork() ? !outage.slowsHost() : outage.strikes(source));
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        String key = "key-" + ++keys;
        switch (random.nextInt(7)) {
            case 0, 1 ->
                callLocal(
                        instance,
                        "put",
                        PROMPT,
                        map(instance).put(key, payload(keys, random)).doOnSuccess(done -> {
                            puts.add(new Write(key, instance, now()));
                            if (instance.leftAt > now()) {
                                expectEverywhere("a write arrives promptly", instance, key, reader -> has(reader, key));
                            }
                        }));
            case 2 -> remove(instance, "key-" + (keys - random.nextInt(random.nextBoolean() ? keys : 20)));
            case 3 ->
                callLocal(
                        instance,
                        "update",
                        PROMPT,
                        shared(instance).update("key-" + random.nextInt(2), old -> old == null ? key : null));
            case 4 -> {
                attemptedAdditions++;
                callLocal(
                        instance,
                        "add",
                        PROMPT,
                        instance.node
                                .counter("visits")
                                .add(1)
                                .doOnSuccess(done -> additions.add(new Write(key, instance, now()))));
            }
            case 5 -> overwrite(instance);
            default -> checkOverwrites(instance);
        }
    }

    /** An application flushes what it has buffered. */
    @Override
    void actLast(Instance instance, SimulationRandom random) {
        for (int call = 0; call < 12; call++) {
            act(instance, random);
        }
    }

    /** Each instance counts in a key of its own. */
    private void overwrite(Instance writer) {
        Write write = new Write(Integer.toString(keys), writer, now());
        callLocal(
                writer,
                "put",
                PROMPT,
                latest(writer).put(writer.toString(), write.key).doOnSuccess(done -> overwrites.put(writer, write)));
    }

    private void checkOverwrites(Instance reader) {
        overwrites.values().stream()
                .filter(write -> timeline.hasReached(write.writer, reader, write.at))
                .forEach(write -> audit.check(
                        "an overwritten value does not return",
                        hasOverwritten(reader, write),
                        () -> reader + " lacks " + write + " at " + now()));
    }

    private static boolean hasOverwritten(Instance reader, Write write) {
        String value = latest(reader).get(write.writer.toString());
        return value != null && Integer.parseInt(value) >= Integer.parseInt(write.key);
    }

    private void remove(Instance instance, String key) {
        if (map(instance).containsKey(key)) {
            removing.add(key);
            callLocal(
                    instance,
                    "remove",
                    PROMPT,
                    map(instance).remove(key).doOnSuccess(done -> removals.add(new Write(key, instance, now()))));
        }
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
            overwrites
                    .values()
                    .forEach(write -> audit.check(
                            "a write holds",
                            hasOverwritten(instance, write),
                            () -> instance + " lacks " + write,
                            unlessLost(write)));
            audit.check(
                    "changes end with the latest state",
                    map(instance).snapshot().keySet().equals(mirrors.get(instance)),
                    instance::toString);
            List<String> present = users(instance).snapshot().stream()
                    .map(Present::key)
                    .sorted()
                    .toList();
            audit.check(
                    "presence shows the running members",
                    present.equals(all.stream().map(Instance::toString).sorted().toList()),
                    () -> instance + " shows " + present + " of " + all);
            long count = instance.node.counter("visits").value();
            audit.check(
                    "each addition counts once",
                    additions.size() <= count && count <= attemptedAdditions,
                    () -> instance + " counts " + count + " of " + additions.size(),
                    upTo("no copy survived", () -> surviving <= count && count <= attemptedAdditions));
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

    private static ReplicatedMap<String, String> latest(Instance instance) {
        return instance.node.map("versions", Codecs.utf8());
    }

    private static Presence<String, String> users(Instance instance) {
        return instance.node.presence("users", Codecs.utf8(), Codecs.utf8());
    }

    /** Often empty, and written concurrently. */
    private static ReplicatedMap<String, String> shared(Instance instance) {
        return instance.node.map("flags", Codecs.utf8());
    }
}
