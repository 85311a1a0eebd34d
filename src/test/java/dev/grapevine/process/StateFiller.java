package dev.grapevine.process;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.queue.BacklogFullException;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.StateFullException;
import dev.grapevine.replicated.StoreStats;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.SystemEnvironment;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Writes one shape of data until it is refused, then prints the estimated and the measured heap of the state. */
final class StateFiller {

    enum Shape {
        TINY_ENTRIES,
        TINY_ENTRIES_BESIDE_APPLICATION_DATA,
        VALUES_OF_10_KB,
        VALUES_OF_210_KB,
        SET,
        EXPIRED_ENTRIES,
        KEYED_COUNTERS,
        PRESENCE,
        MANY_COUNTERS,
        JOBS_AND_ENTRIES,
        TWO_MEMBERS
    }

    private static final AtomicLong CLOCK_AHEAD = new AtomicLong();
    private static final List<byte[]> APPLICATION_DATA = new ArrayList<>();
    private static final Duration HOUR = Duration.ofHours(1);

    private StateFiller() {}

    public static void main(String[] args) {
        Shape shape = Shape.valueOf(args[0]);
        AtomicLong estimate = new AtomicLong();
        Grapevine node = start(shape, estimate, List.of());
        List<Grapevine> nodes = shape == Shape.TWO_MEMBERS
                ? List.of(
                        node,
                        start(
                                shape,
                                new AtomicLong(),
                                List.of(node.self().address().toString())))
                : List.of(node);
        if (shape == Shape.TINY_ENTRIES_BESIDE_APPLICATION_DATA) {
            long missing = Runtime.getRuntime().maxMemory() / 5 - usedHeap();
            for (long held = 0; held < missing; held += 1024) {
                APPLICATION_DATA.add(new byte[1024]);
            }
        }
        long before = usedHeap();
        writeUntil(StateFullException.class, writer(shape, node));
        settle(shape, nodes);
        long stores = node.storeStats().stream().mapToLong(StoreStats::bytes).sum();
        // The size is reported at a tick. An earlier report also exceeds the stores, by the reserve for recent writes.
        double full = 0.7 * Runtime.getRuntime().maxMemory() / nodes.size();
        Await.until("the size is reported", () -> estimate.get() > stores && estimate.get() >= full);
        System.out.println("RESULT " + estimate.get() * nodes.size() + " " + (usedHeap() - before) + " "
                + Runtime.getRuntime().maxMemory());
        Runtime.getRuntime().halt(0);
    }

    static Grapevine start(Shape shape, AtomicLong estimate, List<String> seeds) {
        Environment system = SystemEnvironment.create("filler");
        GrapevineBuilder builder = Grapevine.builder("filler")
                .bind("127.0.0.1:0")
                .seeds(seeds)
                .daemon(true)
                .environment(new Environment(
                        system.delivery(),
                        system.answers(),
                        system.lifecycle(),
                        system.nanos(),
                        () -> System.currentTimeMillis() + CLOCK_AHEAD.get(),
                        system.random()))
                .observer(new GrapevineObserver() {
                    @Override
                    public void stateSizeChanged(long bytes, long budget) {
                        estimate.set(bytes);
                    }
                });
        if (shape == Shape.TWO_MEMBERS) {
            builder.stateBudget(SystemEnvironment.defaultStateBudget() / 2);
        } else if (shape == Shape.MANY_COUNTERS) {
            builder.settings(all -> all.withAntiEntropy(maps -> maps.withMaxStores(1_000_000)));
        }
        Grapevine node = builder.build().start().block();
        node.ready().block();
        return node;
    }

    /** Handles the refusal per write, because {@code flatMap} combines concurrent errors into a composite one. */
    static void writeUntil(Class<? extends Throwable> refusal, Function<Integer, Mono<?>> writer) {
        Flux.range(0, Integer.MAX_VALUE)
                .flatMap(i -> writer.apply(i).then(Mono.<Boolean>empty()).onErrorReturn(refusal, true), 256)
                .blockFirst();
    }

    static Function<Integer, Mono<?>> writer(Shape shape, Grapevine node) {
        return switch (shape) {
            case TINY_ENTRIES, TINY_ENTRIES_BESIDE_APPLICATION_DATA, TWO_MEMBERS -> entries(node, 1);
            case VALUES_OF_10_KB -> entries(node, 10_000);
            case VALUES_OF_210_KB -> entries(node, 210_000);
            case SET -> i -> node.set("data", Codecs.utf8()).add("k" + i);
            case EXPIRED_ENTRIES ->
                i -> node.map(
                                "data",
                                Codecs.utf8(),
                                Codecs.utf8(),
                                MapOptions.<String>defaults().withTimeToLive(HOUR))
                        .put("k" + i, "v");
            case KEYED_COUNTERS ->
                i -> node.counters("data", Codecs.utf8(), HOUR).add("k" + i, 1);
            case PRESENCE ->
                i -> node.presence("data", Codecs.utf8(), Codecs.utf8()).enter("k" + i, "v");
            case MANY_COUNTERS -> i -> node.counter("data" + i).add(1);
            case JOBS_AND_ENTRIES -> {
                WorkQueue<String> queue = node.queue("jobs", Codecs.utf8());
                writeUntil(BacklogFullException.class, i -> queue.enqueue("job"));
                yield entries(node, 100);
            }
        };
    }

    private static Function<Integer, Mono<?>> entries(Grapevine node, int length) {
        ReplicatedMap<String, String> map = node.map("data", Codecs.utf8());
        String value = "x".repeat(length);
        return i -> map.put("k" + i, value);
    }

    /** Brings the state to its largest: with full lookup caches, or with all entries hidden. */
    static void settle(Shape shape, List<Grapevine> nodes) {
        if (shape == Shape.EXPIRED_ENTRIES) {
            CLOCK_AHEAD.set(2 * HOUR.toMillis());
            Await.until(
                    "all have expired", () -> nodes.get(0).storeStats().get(0).entries() == 0);
        } else if (shape == Shape.TINY_ENTRIES
                || shape == Shape.TINY_ENTRIES_BESIDE_APPLICATION_DATA
                || shape == Shape.TWO_MEMBERS) {
            for (Grapevine node : nodes) {
                ReplicatedMap<String, String> map = node.map("data", Codecs.utf8());
                map.awaitConverged(Await.PATIENCE).block();
                IntStream.range(0, 3 * map.size()).forEach(i -> map.get("k" + i % map.size()));
            }
        }
    }

    static long usedHeap() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
