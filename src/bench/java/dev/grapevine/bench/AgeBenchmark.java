package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.storage.log.PastWriters;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;
import org.springframework.util.FileSystemUtils;
import reactor.core.publisher.Mono;

/**
 * Measures calls and joins in a new and an old cluster of three, alternately, over loopback in one process. Run:
 * {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.AgeBenchmark}.
 *
 * <p>In the old cluster, every store has 5,000 generated past writers. Calls are made one at a time, in nine turns of
 * 0.7 s. The write and the lock use {@code majority()}. Bytes are the TCP payload of all members. A fourth member joins
 * five times, and each join is timed until the member is ready. Each map has two entries, and the heap is measured
 * once.
 *
 * <p>Joins and the heap grow until origins are pruned, because each store keeps one counter per past writer.
 */
@NullMarked
public final class AgeBenchmark {

    private static final String CLUSTER = "age";
    private static final int MEMBERS = 3;
    private static final int WARMUPS = 5;
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Duration TURN = Duration.ofMillis(700);

    private final List<Grapevine> nodes = new ArrayList<>();
    private final Map<String, Samples> figures = new LinkedHashMap<>();
    private final int restarts;

    private AgeBenchmark(int restarts) {
        this.restarts = restarts;
    }

    /**
     * Measures and prints a table.
     *
     * @param args {@code --restarts}, {@code --rounds} of calls, {@code --joins} and {@code --maps}
     */
    public static void main(String[] args) throws IOException {
        Arguments arguments = new Arguments(args);
        AgeBenchmark young = new AgeBenchmark(0);
        AgeBenchmark old = new AgeBenchmark(arguments.number("restarts", 5_000));
        List<AgeBenchmark> both = List.of(young, old);
        for (int maps : List.of(1, arguments.number("maps", 200))) {
            for (AgeBenchmark cluster : both) {
                cluster.start(maps);
            }
            for (int round = -1; round < arguments.number("joins", 5); round++) {
                for (AgeBenchmark cluster : both) {
                    cluster.measureJoin(maps, round >= 0);
                }
            }
            if (maps == 1) {
                measureCalls(both, arguments.number("rounds", 9));
            }
            both.forEach(AgeBenchmark::stop);
        }
        System.out.printf(Locale.ROOT, "| | New | After %,d restarts | Ratio |%n|---|---|---|---|%n", old.restarts);
        young.figures.forEach((name, before) -> {
            Samples after = old.figure(name);
            System.out.printf(
                    Locale.ROOT,
                    "| %s | %s | %s | %.2f |%n",
                    name,
                    before.cell(0),
                    after.cell(0),
                    after.median() / before.median());
        });
    }

    private static void measureCalls(List<AgeBenchmark> both, int rounds) throws IOException {
        Map<String, BiFunction<Grapevine, String, Mono<?>>> calls = new LinkedHashMap<>();
        calls.put("confirmed write", (node, id) -> node.map("tiny-0", Codecs.utf8())
                .put("key", id, Replicas.majority(), LIMIT));
        calls.put("`enqueue`", (node, id) -> node.queue("mail", Codecs.utf8()).enqueue(id));
        calls.put("lock", (node, id) -> node.leases(Replicas.majority()).run(id, LIMIT, Mono::just));
        for (var call : calls.entrySet()) {
            for (int round = -WARMUPS; round < rounds; round++) {
                for (AgeBenchmark cluster : both) {
                    cluster.measureCall(call.getKey(), call.getValue(), round >= 0);
                }
            }
        }
    }

    /** A member with storage loads the past, passes it on and leaves. */
    private void start(int maps) throws IOException {
        long heap = usedHeap();
        Path directory = Files.createTempDirectory("grapevine-age");
        Path state = new PastWriters(restarts).tinyMaps(maps).writeTo(directory.resolve("state"), CLUSTER);
        nodes.add(join(builder().storage(state)));
        for (int i = 0; i < MEMBERS; i++) {
            Grapevine node = join(builder().expectedMembers(MEMBERS));
            node.queue("mail", Codecs.utf8()).work(job -> Mono.empty()).block(LIMIT);
            nodes.add(node);
        }
        nodes.remove(0).stop().block(LIMIT);
        FileSystemUtils.deleteRecursively(directory);
        for (int i = 0; i < MEMBERS * maps; i++) {
            nodes.get(i % MEMBERS)
                    .map("tiny-" + i / MEMBERS, Codecs.utf8())
                    .put("key", "value")
                    .block(LIMIT);
        }
        Mono.delay(Duration.ofSeconds(3)).block();
        if (maps > 1) {
            figure("heap per member with " + maps + " maps, KB").add((usedHeap() - heap) / 1e3 / MEMBERS);
        }
    }

    private void stop() {
        nodes.forEach(node -> node.stop().block(LIMIT));
        nodes.clear();
        Mono.delay(Duration.ofSeconds(1)).block(); // threads that are ending would distort the next heap figure
    }

    private void measureCall(String name, BiFunction<Grapevine, String, Mono<?>> call, boolean counts)
            throws IOException {
        long sent = ProcessUse.sentByThisProcess();
        long start = System.nanoTime();
        int calls = 0;
        while (System.nanoTime() - start < TURN.toNanos()) {
            call.apply(nodes.get(0), "id-" + calls++ % 100).block(LIMIT);
        }
        if (counts) {
            figure(name + ", µs").add((System.nanoTime() - start) / 1e3 / calls);
            figure(name + ", bytes").add((double) (ProcessUse.sentByThisProcess() - sent) / calls);
        }
    }

    private void measureJoin(int maps, boolean counts) throws IOException {
        long sent = ProcessUse.sentByThisProcess();
        long start = System.nanoTime();
        Grapevine joiner = join(builder().expectedMembers(MEMBERS));
        long nanos = System.nanoTime() - start;
        for (int i = 0; i < maps; i++) {
            if (!joiner.map("tiny-" + i, Codecs.utf8()).containsKey(PastWriters.ENTRY)) {
                throw new IllegalStateException("The joiner is ready without the entry of map " + i);
            }
        }
        Mono.delay(Duration.ofSeconds(1)).block();
        if (counts) {
            String name = "join with " + (maps == 1 ? "one map" : maps + " maps");
            figure(name + ", ms").add(nanos / 1e6);
            figure(name + ", KB").add((ProcessUse.sentByThisProcess() - sent) / 1e3);
        }
        joiner.stop().block(LIMIT);
        Mono.delay(Duration.ofMillis(200)).block(); // the bytes of a socket count only until it closes
    }

    private GrapevineBuilder builder() {
        return Grapevine.builder(CLUSTER)
                .bind("127.0.0.1:0")
                .daemon(true)
                .seeds(nodes.stream()
                        .map(node -> node.self().address().toString())
                        .toList());
    }

    private static Grapevine join(GrapevineBuilder builder) {
        Grapevine node = builder.build();
        node.start().then(node.ready()).block(LIMIT);
        return node;
    }

    private Samples figure(String name) {
        return figures.computeIfAbsent(name, unused -> new Samples());
    }

    private static long usedHeap() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
