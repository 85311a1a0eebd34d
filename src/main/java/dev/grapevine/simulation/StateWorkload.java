package dev.grapevine.simulation;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.Replicated;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Runs majority operations, fills and empties stores, and records both in a {@link HistoryChecker}. */
final class StateWorkload {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final int MAPS = 3;
    private static final int KEYS = 2;
    private static final int CHAIN_LENGTH = 3;
    private static final int MIN_SUCCESS_PERCENT = 25;
    private static final int EMPTIED_STORES_PER_PLAN = 6;
    private static final String ENTRY = "entry";

    private final SimulatedCluster cluster;
    private final SimulationRandom random;
    private final HistoryChecker history;
    private final Map<Integer, Integer> diskAlterations = new HashMap<>();
    private int emptiedStores;
    private int values;
    private int attempted;
    private int succeeded;

    StateWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = SimulationRandom.derive(cluster.context().seed(), "state");
        this.history = new HistoryChecker(cluster.config().sync == SyncPolicy.ALWAYS, cluster::report);
        cluster.onExit(history::exited);
        if (cluster.config().sync != null) {
            cluster.onStart((node, started) -> checkDisk(node));
        }
    }

    private void checkDisk(int node) {
        int alterations = cluster.disk(node).alterations();
        if (alterations != diskAlterations.getOrDefault(node, 0)) {
            diskAlterations.put(node, alterations);
            history.lostDisk(node);
        }
    }

    int operations() {
        return attempted;
    }

    void plan(Duration length, Duration meanPause) {
        planMajorityOperations(length, meanPause);
        for (int i = 0; i < EMPTIED_STORES_PER_PLAN; i++) {
            int store = emptiedStores++;
            long fillAt = random.nextLong(length.toNanos() / 4 + 1);
            long emptyAfter = random.nextLong(length.toNanos() / 2 + 1);
            schedule(fillAt, () -> fill(store, emptyAfter));
        }
    }

    void planMajorityOperations(Duration length, Duration meanPause) {
        for (long at = 0; at < length.toNanos(); at += random.nextLong(2 * meanPause.toNanos())) {
            schedule(at, () -> operate(random.nextInt(MAPS * KEYS), CHAIN_LENGTH));
        }
    }

    private void schedule(long nanos, Runnable action) {
        cluster.scheduler().schedule(action, nanos, TimeUnit.NANOSECONDS);
    }

    /**
     * Each success immediately starts another operation on the key, while some replicas still lack the previous one.
     */
    private void operate(int slot, int remaining) {
        int node = anyNode();
        if (remaining == 0 || !cluster.isRunning(node)) {
            return;
        }
        attempted++;
        // One map has no removals, because a single failed removal excuses every later read of an absent key.
        boolean put = random.nextBoolean() || slot % MAPS == 0;
        Mono<Void> operation =
                remaining == 1 || random.nextInt(3) == 0 ? read(node, slot, TIMEOUT) : write(node, slot, put, TIMEOUT);
        call(operation, () -> {
            succeeded++;
            schedule(0, () -> operate(slot, remaining - 1));
        });
    }

    /** Returns a running member if there is one, so that members that are gone do not thin out the load. */
    private int anyNode() {
        int[] running = running();
        return running.length == 0 ? 0 : running[random.nextInt(running.length)];
    }

    private int[] running() {
        return IntStream.range(0, cluster.size()).filter(cluster::isRunning).toArray();
    }

    private void call(Mono<Void> operation, Runnable onSuccess) {
        operation.subscribe(
                nothing -> {},
                error -> {
                    // A node that is starting or stopping rejects calls with IllegalStateException.
                    if (!(error instanceof NotConfirmedException || error instanceof IllegalStateException)) {
                        cluster.broken(error);
                    }
                },
                onSuccess);
    }

    private Mono<Void> write(int node, int slot, boolean put, Duration timeout) {
        String key = key(slot);
        String value = put ? "value-" + ++values : null;
        cluster.trace(node, "write", key + "=" + value);
        Runnable completed = history.beginWrite(node, key, value, cluster.config().expectedMembers / 2 + 1);
        Mono<Void> write = value == null
                ? map(node, slot).remove(key, Replicas.majority(), timeout)
                : map(node, slot).put(key, value, Replicas.majority(), timeout);
        return write.doOnSuccess(nothing -> {
            cluster.trace(node, "confirmed", key + "=" + value);
            completed.run();
        });
    }

    private Mono<Void> read(int node, int slot, Duration timeout) {
        cluster.trace(node, "read", key(slot));
        ReplicatedMap<String, String> map = map(node, slot);
        Consumer<@Nullable String> result = history.beginRead(node, key(slot));
        return map.caughtUp(Replicas.majority(), timeout).doOnSuccess(nothing -> result.accept(map.get(key(slot))));
    }

    private ReplicatedMap<String, String> map(int node, int slot) {
        return cluster.node(node).map("majority-" + slot % MAPS, Codecs.utf8());
    }

    private static String key(int slot) {
        return "key-" + slot;
    }

    /** These stores are filled and emptied only once, because a later write would hide a resurrected entry. */
    private void fill(int index, long emptyAfter) {
        int node = anyNode();
        if (cluster.isRunning(node)) {
            SingleEntryStore store = store(node, index);
            cluster.trace(node, "fill", store.name());
            Runnable completed = history.beginWrite(node, store.name(), ENTRY, 1);
            call(store.add(), () -> {
                completed.run();
                schedule(emptyAfter, () -> empty(index));
            });
        }
    }

    private void empty(int index) {
        int node = anyNode();
        SingleEntryStore store = cluster.isRunning(node) ? store(node, index) : null;
        if (store != null && store.present().getAsBoolean()) { // a plain removal affects only what its member has seen
            cluster.trace(node, "empty", store.name());
            call(store.remove(), history.beginWrite(node, store.name(), null, 1));
        }
    }

    private SingleEntryStore store(int node, int index) {
        if (index % 3 == 0) {
            String name = "emptied-flag-" + index;
            ReplicatedFlag flag = cluster.node(node).flag(name);
            return new SingleEntryStore(name, flag, flag.enable(), flag.disable(), flag::isEnabled);
        } else if (index % 3 == 1) {
            String name = "emptied-set-" + index;
            ReplicatedSet<String> set = cluster.node(node).set(name, Codecs.utf8());
            return new SingleEntryStore(name, set, set.add(ENTRY), set.remove(ENTRY), () -> set.contains(ENTRY));
        }
        String name = "emptied-map-" + index;
        ReplicatedMap<String, String> map = cluster.node(node).map(name, Codecs.utf8());
        return new SingleEntryStore(name, map, map.put(ENTRY, ENTRY), map.remove(ENTRY), () -> map.containsKey(ENTRY));
    }

    /** Checks the final state and availability. The running members must already agree on the membership. */
    void converge(Duration deadline) {
        int[] running = running();
        for (int node : running) {
            for (int index = 0; index < emptiedStores; index++) {
                SingleEntryStore store = store(node, index);
                Consumer<@Nullable String> result = history.beginRead(node, store.name());
                require("awaitConverged", node, store.handle().awaitConverged(deadline), deadline);
                result.accept(store.present().getAsBoolean() ? ENTRY : null);
            }
        }
        if (running.length
                >= cluster.config().expectedMembers) { // a restarted member may need all others before it counts
            requireAvailability(running, deadline);
        }
        if (succeeded * 100L < attempted * (long) MIN_SUCCESS_PERCENT) {
            cluster.report("only " + succeeded + " of " + attempted + " majority operations succeeded");
        }
        cluster.context().check();
    }

    private void requireAvailability(int[] running, Duration deadline) {
        for (int slot = 0; slot < MAPS * KEYS; slot++) {
            for (int node : running) {
                require("caughtUp", node, read(node, slot, deadline), deadline);
            }
        }
        for (int node : running) {
            int slot = random.nextInt(MAPS * KEYS);
            require("remove", node, write(node, slot, false, deadline), deadline);
            require("put", node, write(node, slot, true, deadline), deadline);
        }
    }

    private void require(String name, int node, Mono<Void> operation, Duration deadline) {
        cluster.await(
                operation
                        .doOnError(
                                error -> cluster.report(name + " failed at node " + node + " after the heal: " + error))
                        .onErrorComplete(),
                deadline.plus(TIMEOUT));
    }

    private record SingleEntryStore(
            String name, Replicated handle, Mono<Void> add, Mono<Void> remove, BooleanSupplier present) {}
}
