package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.PastWriters;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Measures the bytes that three simulated members send and store for each kind of call, net of their idle traffic. */
@NullMarked
final class CallMeter {

    enum Setup {
        IN_MEMORY,
        STORED,
        /** Stored, and all members make overlapping calls, so their contexts differ when they confirm. */
        CONCURRENT
    }

    private static final int MEMBERS = 3;
    private static final Duration DEADLINE = Duration.ofMinutes(1);
    private static final Duration SECOND = Duration.ofSeconds(1);

    /** Two rounds of digests. The calls end halfway, so that their delayed costs count. */
    private static final Duration WINDOW = Duration.ofSeconds(20);

    /** By then the claims and job states of earlier calls have been removed, which is not idle traffic. */
    private static final Duration CLEANUP = Duration.ofSeconds(80);

    private static final int ROUNDS = 10;

    final Setup setup;

    private final SimulatedCluster cluster;
    private final Map<String, BiFunction<Grapevine, String, Mono<?>>> calls = new LinkedHashMap<>();
    private final Map<String, Long> costs = new LinkedHashMap<>();

    /** Includes the files that have since been deleted. */
    private final Map<String, Integer> fileSizes = new HashMap<>();

    private long idleBytes;
    private int replaced;

    CallMeter(Setup setup, int restarts) {
        this.setup = setup;
        SimulatedClusterBuilder builder =
                SimulatedCluster.builder().members(MEMBERS).expectedMembers(MEMBERS);
        if (setup != Setup.IN_MEMORY) {
            builder.storage(SyncPolicy.EVERY_SECOND);
        }
        cluster =
                restarts == 0 ? builder.start() : OldCluster.start(builder, new PastWriters(restarts).map("settings"));
        cluster.onStart((member, node) ->
                node.queue("mail", Codecs.utf8()).work(job -> Mono.empty()).subscribe());
        cluster.awaitMembership(DEADLINE);

        QueueOptions<String> keyed = QueueOptions.<String>defaults().withKey(job -> job);
        calls.put("confirmed put", (node, id) -> map(node).put("key", id, Replicas.majority(), DEADLINE));
        calls.put(
                "caughtUp", (node, id) -> (setup == Setup.CONCURRENT ? map(node).put("key", id) : Mono.empty())
                        .then(map(node).caughtUp(Replicas.majority(), DEADLINE)));
        calls.put("enqueue", (node, id) -> node.queue("mail", Codecs.utf8()).enqueue(id));
        calls.put("keyed enqueue", (node, id) -> node.queue("mail", Codecs.utf8(), keyed)
                .enqueue(id));
        calls.put("lock", (node, id) -> leases(node).run(id, DEADLINE, lease -> Mono.just(id)));
        for (int member = 0; member < MEMBERS; member++) {
            useEveryStore(member);
        }
    }

    /** Stops and kills members alternately. A killed one has writes in flight. */
    void replaceMembers(int count) {
        for (int i = 0; i < count; i++) {
            int member = replaced++ % MEMBERS;
            if (replaced % 2 == 0) {
                calls.values().forEach(call -> call.apply(cluster.node(member), "last-" + replaced)
                        .onErrorComplete()
                        .subscribe());
                cluster.advance(Duration.ofMillis(2));
                cluster.crash(member);
            } else {
                cluster.stop(member);
                cluster.await(cluster.node(member).stop(), DEADLINE);
            }
            cluster.awaitMembership(DEADLINE);
            cluster.replace(member);
            useEveryStore(member);
        }
    }

    /** Returns the bytes per call. Those of renewals are per second of holding a lease. */
    Map<String, Long> measure() {
        cluster.advance(CLEANUP);
        long before = bytesSent(cluster);
        cluster.advance(WINDOW);
        idleBytes = bytesSent(cluster) - before;
        costs.put("idle second", idleBytes / WINDOW.toSeconds());
        calls.forEach((name, call) -> measure(name, (long) ROUNDS * callsPerRound(), () -> callEverySecond(call)));
        measureRenewals();
        measureSchedules();
        return new LinkedHashMap<>(costs);
    }

    /** Returns all bytes from a member's exit until the others have made every call, while their views still change. */
    long bytesAroundAnExit(boolean isKilled) {
        cluster.advance(WINDOW);
        long before = bytesSent(cluster) + bytesStored();
        if (isKilled) {
            cluster.crash(2);
        } else {
            cluster.stop(2);
        }
        useEveryStore(0);
        useEveryStore(1);
        cluster.advance(WINDOW);
        return bytesSent(cluster) + bytesStored() - before;
    }

    /** Returns how many writers the stores of the map, the jobs and the leases list. */
    List<Integer> listedWriters(Path backup) {
        cluster.await(cluster.node(0).backup(backup), DEADLINE);
        return Stream.of("settings", JobFormat.STORE, "grapevine.leases")
                .map(PastWriters.listedIn(backup)::get)
                .toList();
    }

    static long bytesSent(SimulatedCluster cluster) {
        long bytes = 0;
        for (int from = 0; from < cluster.size(); from++) {
            for (int to = 0; to < cluster.size(); to++) {
                bytes += cluster.bytesSent(from, to);
            }
        }
        return bytes;
    }

    private void useEveryStore(int member) {
        Grapevine node = cluster.node(member);
        cluster.await(node.ready(), DEADLINE);
        calls.values().forEach(call -> cluster.await(call.apply(node, "first"), DEADLINE));
        cluster.await(schedule(node, "first", () -> {}).next(), DEADLINE);
    }

    private int callsPerRound() {
        return setup == Setup.CONCURRENT ? 2 * MEMBERS : 1;
    }

    private void callEverySecond(BiFunction<Grapevine, String, Mono<?>> call) {
        for (int round = 0; round < ROUNDS; round++) {
            Flux<?> overlapping = Flux.range(round, callsPerRound())
                    .delayElements(Duration.ofNanos(400_000), cluster.scheduler())
                    .flatMap(i -> call.apply(cluster.node(i % MEMBERS), "id-" + i));
            cluster.await(overlapping.then(), DEADLINE);
            cluster.advance(SECOND);
        }
    }

    private void measureRenewals() {
        AtomicInteger acquired = new AtomicInteger();
        Disposable holders = Flux.range(0, callsPerRound())
                .flatMap(i -> leases(cluster.node(i % MEMBERS))
                        .run("held-" + i, DEADLINE, lease -> Mono.never().doFirst(acquired::incrementAndGet)))
                .subscribe(null, cluster::broken);
        cluster.advance(SECOND);
        assertThat(acquired).hasValue(callsPerRound());
        measure("renewal", WINDOW.toSeconds() * callsPerRound(), () -> {});
        holders.dispose();
    }

    private void measureSchedules() {
        AtomicInteger runs = new AtomicInteger();
        int tasks = setup == Setup.CONCURRENT ? 2 : 1;
        Disposable schedules = Flux.range(0, MEMBERS * tasks)
                .flatMap(i -> schedule(cluster.node(i % MEMBERS), "task-" + i / MEMBERS, runs::incrementAndGet))
                .subscribe(null, cluster::broken);
        cluster.advance(SECOND.multipliedBy(2));
        measure("scheduled run", WINDOW.toSeconds() * tasks, () -> {});
        assertThat(runs.longValue()).isGreaterThanOrEqualTo(WINDOW.toSeconds() * tasks);
        schedules.dispose();
    }

    private void measure(String name, long count, Runnable load) {
        Duration end = cluster.time().plus(WINDOW);
        long sent = bytesSent(cluster);
        long stored = bytesStored();
        load.run();
        assertThat(cluster.time()).as("the end of the calls of %s", name).isLessThan(end);
        cluster.advance(end.minus(cluster.time()));
        costs.put(name, (bytesSent(cluster) - sent - idleBytes) / count);
        if (setup != Setup.IN_MEMORY && !name.equals("caughtUp")) { // a read stores nothing to compare with
            costs.put(name + " on disk", (bytesStored() - stored) / count);
        }
    }

    private long bytesStored() {
        for (int member = 0; setup != Setup.IN_MEMORY && member < MEMBERS; member++) {
            SimulatedDisk disk = cluster.disk(member);
            disk.copy().forEach((file, content) -> fileSizes.put(disk.device().locate(file), content.length));
        }
        return fileSizes.values().stream().mapToLong(Integer::longValue).sum();
    }

    private static Flux<?> schedule(Grapevine node, String name, Runnable task) {
        return leases(node).schedule(name, Schedule.fixedRate(SECOND), (lease, planned) -> Mono.fromRunnable(task));
    }

    private static ReplicatedMap<String, String> map(Grapevine node) {
        return node.map("settings", Codecs.utf8());
    }

    private static Leases leases(Grapevine node) {
        return node.leases(Replicas.majority());
    }
}
