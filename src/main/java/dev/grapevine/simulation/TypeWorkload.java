package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedSet;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** A seeded, checked workload on sets, counters, flags, presences and expiring entries. */
final class TypeWorkload {

    private static final Duration SLICE = Duration.ofMillis(250);
    private static final int LONGEST_LIFE = 10_000;
    private static final MapOptions<String> EXPIRING =
            MapOptions.<String>defaults().withTimeToLive(Duration.ofMillis(LONGEST_LIFE));

    private final SimulatedCluster cluster;
    private final SimulationRandom random;
    private final TypeChecker checker = new TypeChecker();
    private int operations;

    TypeWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = SimulationRandom.derive(cluster.context().seed(), "types");
        cluster.onStart(this::follow);
    }

    private static ReplicatedSet<String> elements(Grapevine node) {
        return node.set("elements", Codecs.utf8());
    }

    private static ReplicatedCounter total(Grapevine node) {
        return node.counter("total");
    }

    /** Returns the counter that is reset occasionally. */
    private static ReplicatedCounter laps(Grapevine node) {
        return node.counter("laps");
    }

    private static Presence<String, String> here(Grapevine node) {
        return node.presence("here", Codecs.utf8(), Codecs.utf8());
    }

    private static ReplicatedMap<String, String> leases(Grapevine node) {
        return node.map("leases", Codecs.utf8(), Codecs.utf8(), EXPIRING);
    }

    /** Checks that the increment-only counter never decreases. */
    private void follow(int node, Grapevine grapevine) {
        String life = cluster.life(node);
        long[] last = {0};
        total(grapevine)
                .changes()
                .subscribe(
                        value -> {
                            cluster.trace(node, "total", Long.toString(value));
                            if (value < last[0]) {
                                cluster.report(life + " received the counter value " + value + " after " + last[0]
                                        + ", although it is only incremented");
                            }
                            last[0] = value;
                        },
                        cluster::broken);
    }

    void plan(Duration length, Duration meanPause) {
        long at = 0;
        while (at < length.toNanos()) {
            cluster.scheduler().schedule(this::operate, at, TimeUnit.NANOSECONDS);
            at += random.nextLong(2 * meanPause.toNanos());
        }
    }

    int operations() {
        return operations;
    }

    private void operate() {
        int node = random.nextInt(cluster.size());
        int kind = random.nextInt(10);
        int number = random.nextInt(1, LONGEST_LIFE);
        if (!cluster.isRunning(node)) {
            return;
        }
        Grapevine member = cluster.node(node);
        String life = cluster.life(node);
        String value = "value-" + ++operations;
        switch (kind) {
            case 0, 1 -> call(elements(member).add(value), checker.adds(life, value));
            case 2 -> remove(member, life, number);
            case 3, 4 -> call(total(member).add(number), checker.counts(life, number));
            case 5 -> call(number % 3 == 0 ? laps(member).reset() : laps(member).add(number % 7 - 3L), () -> {});
            case 6 ->
                call(
                        number % 2 == 0
                                ? member.flag("flag").enable()
                                : member.flag("flag").disable(),
                        () -> {});
            case 7 -> be(member, life, "key-" + number % 3, number % 4 == 0 ? null : value);
            default -> call(leases(member).put("key-" + number % 5, value, Duration.ofMillis(number)), () -> {});
        }
    }

    private void call(Mono<Void> call, Runnable effect) {
        call.subscribe(nothing -> {}, cluster::broken, effect);
    }

    private void remove(Grapevine member, String life, int number) {
        List<String> shown = List.copyOf(new TreeSet<>(elements(member).snapshot()));
        if (!shown.isEmpty()) {
            String element = shown.get(number % shown.size());
            call(elements(member).remove(element), checker.removes(life, element));
        }
    }

    private void be(Grapevine member, String life, String key, @Nullable String value) {
        checker.enters(life, key, value);
        call(value == null ? here(member).leave(key) : here(member).enter(key, value), () -> {});
    }

    /** Advances time until all running members have the same, expected state. */
    void converge(Duration deadline) {
        long end = cluster.scheduler().nanos() + deadline.toNanos();
        for (String found = difference(); found != null; found = difference()) {
            if (cluster.scheduler().nanos() >= end) {
                throw cluster.failure("data types have not converged within " + deadline + ": " + found);
            }
            cluster.runUntil(() -> false, SLICE);
        }
    }

    private @Nullable String difference() {
        List<Integer> running = IntStream.range(0, cluster.size())
                .filter(cluster::isRunning)
                .boxed()
                .toList();
        SortedMap<Integer, List<?>> views = new TreeMap<>();
        running.forEach(node -> views.put(node, shown(cluster.node(node))));
        String found = ConvergenceChecker.difference("the state of the data types", views)
                .orElse(null);
        if (found != null || running.isEmpty()) {
            return found;
        }
        List<String> lives = running.stream().map(cluster::life).toList();
        Grapevine any = cluster.node(running.get(0));
        found = checker.counter(total(any).value(), lives);
        found = found == null ? checker.set(elements(any).snapshot(), lives) : found;
        return found == null ? checker.presences(presences(any, running), lives) : found;
    }

    private static List<?> shown(Grapevine node) {
        return List.of(
                new TreeSet<>(elements(node).snapshot()),
                total(node).value(),
                laps(node).value(),
                node.flag("flag").isEnabled(),
                here(node).snapshot(),
                new TreeMap<>(leases(node).snapshot()));
    }

    private Map<String, String> presences(Grapevine node, List<Integer> running) {
        Map<String, String> presences = new TreeMap<>();
        here(node).snapshot().forEach(present -> {
            String life = running.stream()
                    .filter(index -> cluster.origin(index).id().equals(present.at()))
                    .map(cluster::life)
                    .findFirst()
                    .orElse(present.at().toString());
            presences.put(life + " " + present.key(), present.value());
        });
        return presences;
    }
}
