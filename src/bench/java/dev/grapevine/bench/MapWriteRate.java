package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Scattered overwrites on one member, by {@code putAll} and by 256 {@code put} calls in flight, against a
 * {@link ConcurrentSkipListMap}. The three take turns on the entries of {@link StorageWorkload}, whose keys and values are
 * new objects for every write. A rate includes garbage collection. A lost or wrong entry fails the run.
 *
 * <p>Options: {@code --keys 1000000}, {@code --turns 5} after one warm-up, and {@code --millis 2000} per turn.
 */
public final class MapWriteRate {

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private MapWriteRate() {}

    public static void main(String[] args) {
        Arguments arguments = new Arguments(args);
        int keys = arguments.number("keys", 1_000_000);
        Grapevine node =
                Grapevine.builder("bench").bind("127.0.0.1:0").daemon(true).build();
        node.start().block(PATIENCE);
        ReplicatedMap<String, String> map = node.map("load", Codecs.utf8());
        Map<String, String> skipList = new ConcurrentSkipListMap<>();
        StorageWorkload ofMap = new StorageWorkload(keys, 0);
        StorageWorkload ofSkipList = new StorageWorkload(keys, 0);
        Writer putAll = new Writer("putAll", ofMap, map::putAll);
        Writer put = new Writer(
                "put", ofMap, entries -> entries.flatMap(entry -> map.put(entry.getKey(), entry.getValue()), 256)
                        .then());
        Writer baseline = new Writer("ConcurrentSkipListMap", ofSkipList, entries -> entries.doOnNext(
                        entry -> skipList.put(entry.getKey(), entry.getValue()))
                .then());

        putAll.fill(keys);
        baseline.fill(keys);
        Duration length = Duration.ofMillis(arguments.number("millis", 2_000));
        takeTurns(List.of(putAll, put, baseline), arguments.number("turns", 5), length);
        verify(ofMap, map.size(), map::get);
        verify(ofSkipList, skipList.size(), skipList::get);
        node.stop().block(PATIENCE);
        for (Writer writer : List.of(putAll, put, baseline)) {
            System.out.printf(
                    Locale.ROOT,
                    "%s: %,.0f writes/s, ratio %.2f%n",
                    writer.name,
                    writer.rate(),
                    writer.rate() / baseline.rate());
        }
    }

    private static void takeTurns(List<Writer> writers, int turns, Duration length) {
        for (int turn = 0; turn <= turns; turn++) {
            System.out.print(turn == 0 ? "warm-up:" : "turn " + turn + ":");
            for (Writer writer : writers) {
                System.out.printf(Locale.ROOT, "  %s %,.0f/s", writer.name, writer.turn(length, turn > 0));
            }
            System.out.println();
        }
    }

    private static void verify(StorageWorkload workload, int size, UnaryOperator<String> get) {
        workload.verify(size, keys -> keys.stream().map(get).toList());
    }

    private static final class Writer {
        private final String name;
        private final StorageWorkload workload;
        private final Function<Flux<Map.Entry<String, String>>, Mono<Void>> write;
        private long measuredWrites;
        private long measuredNanos;

        Writer(String name, StorageWorkload workload, Function<Flux<Map.Entry<String, String>>, Mono<Void>> write) {
            this.name = name;
            this.workload = workload;
            this.write = write;
        }

        void fill(int keys) {
            write.apply(workload.next(keys)).block(PATIENCE);
        }

        /** Overwrites keys for one turn, and returns the writes per second. */
        double turn(Duration length, boolean isMeasured) {
            int first = workload.written();
            long begin = System.nanoTime();
            write.apply(workload.until(begin + length.toNanos())).block(PATIENCE);
            long nanos = System.nanoTime() - begin;
            int writes = workload.written() - first;
            if (isMeasured) {
                measuredWrites += writes;
                measuredNanos += nanos;
            }
            return writes * 1e9 / nanos;
        }

        double rate() {
            return measuredWrites * 1e9 / measuredNanos;
        }
    }
}
