package dev.grapevine.bench;

import dev.grapevine.bench.StorageSystem.Kind;
import dev.grapevine.storage.SyncPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The cost of storage, beside Redis with the same {@code appendfsync}. The systems take turns in each round, and the
 * figures are medians over the rounds, with their range. A lost or wrong entry fails the run.
 *
 * <p>Run: {@code mvn -Pbench,peers -Dbench.main=dev.grapevine.bench.StorageBenchmark}. The default arguments are
 * {@code --parts writes,always,load,disk,latency --keys 1000000 --entries 1000000,10000000 --rounds 3 --millis 3000
 * --directory target-bench}. {@code --options} adds options for the members' JVMs, separated by spaces, and
 * {@code --kinds Grapevine} leaves Redis out.
 *
 * <p>Both systems keep their defaults, but Redis writes no periodic RDB files. A directory on tmpfs is refused. Entries
 * are read back after a restart, which follows {@code kill -9} under the policy {@code always}.
 *
 * <p>Bulk writes overwrite scattered keys by {@code putAll} or pipelined {@code MSET}, and include snapshots. A single
 * write waits for its writer's previous write. A start runs until the first read, in a new process with the files in
 * the page cache. Disk use is sampled every 5 ms while all keys are overwritten. Grapevine's files are larger because
 * it keeps the previous snapshot and its logs as a fallback.
 */
public final class StorageBenchmark {

    private static final int WRITERS = 256;
    private static final int ALWAYS_WARMUPS = 4;

    /** More entries take so long to load that they get fewer rounds. */
    private static final int LARGE = 1_000_000;

    private final Arguments arguments;
    private final boolean withRedis;
    private final int keys;
    private final int rounds;
    private final int millis;
    private final Path directory;
    private final List<String> options;
    private final List<StorageSystem> systems = new ArrayList<>();

    private StorageBenchmark(Arguments arguments) {
        this.arguments = arguments;
        withRedis = Broker.REDIS.takesPart(arguments);
        keys = arguments.number("keys", 1_000_000);
        rounds = arguments.number("rounds", 3);
        millis = arguments.number("millis", 3_000);
        directory = Path.of(arguments.text("directory", "target-bench"));
        options = Stream.concat(
                        arguments.options().stream(),
                        Stream.of(arguments.text("options", "").split(" ")))
                .filter(option -> !option.isEmpty())
                .toList();
    }

    /**
     * Runs the comparison.
     *
     * @param args {@code --name value} pairs
     * @throws IOException if a process fails, as it does when an entry or a message is lost
     */
    public static void main(String[] args) throws IOException {
        StorageBenchmark benchmark = new StorageBenchmark(new Arguments(args));
        for (String part : benchmark
                .arguments
                .text("parts", "writes,always,load,disk,latency")
                .split(",")) {
            benchmark.run(part);
        }
    }

    private void run(String part) throws IOException {
        try {
            switch (part) {
                case "writes" -> writes();
                case "always" -> always();
                case "load" -> load();
                case "disk" -> disk();
                case "latency" -> latency();
                default ->
                    throw new IllegalArgumentException(
                            "--parts takes writes, always, load, disk and latency, not " + part);
            }
        } finally {
            closeSystems();
        }
    }

    private void writes() throws IOException {
        SyncPolicy[] policies = {null, SyncPolicy.NEVER, SyncPolicy.EVERY_SECOND};
        start(keys, policies);
        measure(1, system -> system.turn("write " + keys));
        List<Samples> earlier = measure(1, system -> system.ask("snapshots"));
        List<Samples> rates = measure(rounds, system -> system.turn("bulk " + millis) / 1e3);
        List<Samples> snapshots = measure(1, system -> system.ask("snapshots"));
        verify();
        heading("Overwrites of %,d keys | Thousand writes/s | Ratio to memory | Snapshots per round", keys);
        for (int i = 0; i < systems.size(); i++) {
            double ratio =
                    rates.get(i).median() / rates.get(i - i % policies.length).median();
            double taken = snapshots.get(i).median() - earlier.get(i).median();
            row("%s | %s | %.2f | %.1f", systems.get(i).name(), rates.get(i).cell(0), ratio, taken / rounds);
        }
    }

    private void always() throws IOException {
        start(keys, SyncPolicy.ALWAYS);
        if (withRedis) {
            start(
                    keys,
                    new Kind("Redis, appendfsync always, pipelined", PipelinedRedisStoredMap.class, SyncPolicy.ALWAYS));
        }
        Turn concurrent = system -> system.turn("writers " + millis / 3 + " " + WRITERS);
        measure(ALWAYS_WARMUPS, concurrent);
        List<Samples> many = measure(rounds, concurrent);
        List<Samples> one = measure(rounds, system -> system.turn("writers " + millis / 3 + " 1"));
        verify();
        heading("Writes/s | 1 writer | %d writers", WRITERS);
        for (int i = 0; i < systems.size(); i++) {
            row(
                    "%s | %s | %s",
                    systems.get(i).name(), one.get(i).cell(0), many.get(i).cell(0));
        }
    }

    private void load() throws IOException {
        heading("Start | Entries | Files, MB | Until readable, s | Less the empty start, s");
        List<Samples> empty = List.of();
        for (String size : ("0," + arguments.text("entries", "1000000,10000000")).split(",")) {
            int entries = Integer.parseInt(size);
            start(entries, SyncPolicy.EVERY_SECOND);
            for (StorageSystem system : systems) {
                system.turn("write " + entries);
                system.stop();
            }
            List<Samples> seconds = measure(entries > LARGE ? 1 + rounds / 4 : rounds, StorageSystem::load);
            empty = entries == 0 ? seconds : empty;
            for (int i = 0; i < systems.size(); i++) {
                StorageSystem system = systems.get(i);
                Samples total = seconds.get(i);
                double net = total.median() - empty.get(i).median();
                row(
                        "%s | %,d | %,.0f | %s | %.2f",
                        system.name(), entries, system.diskBytes() / 1e6, total.cell(2), net);
            }
            closeSystems();
        }
    }

    private void disk() throws IOException {
        start(keys, SyncPolicy.EVERY_SECOND);
        measure(1, system -> system.turn("write " + keys));
        double state = (double) keys * StorageWorkload.ENTRY_BYTES;
        List<Samples> peaks = measure(rounds, system -> system.peakBytes("write " + keys) / state);
        List<Samples> idle = measure(1, system -> system.diskBytes() / state);
        verify();
        heading("Disk use over %,.0f MB of keys and values | Peak | Afterwards", state / 1e6);
        for (int i = 0; i < systems.size(); i++) {
            row(
                    "%s | %s | %.2f",
                    systems.get(i).name(), peaks.get(i).cell(2), idle.get(i).median());
        }
    }

    private void latency() throws IOException {
        List<Samples> figures = Stream.generate(Samples::new).limit(5).toList();
        try (StorageDirectory files = StorageDirectory.in(directory);
                Host subscriber = new Host(options, SnapshotLatencyHost.class, "" + files.path(), "" + keys)) {
            subscriber.answer();
            try (Host publisher = new Host(options, SnapshotLatencyHost.class, subscriber.ask("address"))) {
                publisher.answer();
                subscriber.ask("round"); // warm-up
                for (int round = 0; round < rounds; round++) {
                    String[] answer = subscriber.ask("round").split(" ");
                    for (int i = 0; i < answer.length; i++) {
                        figures.get(i).add(Double.parseDouble(answer[i]));
                    }
                }
            }
            subscriber.ask("verify");
        }
        heading("Topic latency with %,d entries | p50, µs | p99, µs | p99 ratio | Snapshot, ms", keys);
        row(
                "without a snapshot | %s | %s | | ",
                figures.get(0).cell(0), figures.get(1).cell(0));
        double ratio = figures.get(3).median() / figures.get(1).median();
        row(
                "during a snapshot | %s | %s | %.2f | %s",
                figures.get(2).cell(0),
                figures.get(3).cell(0),
                ratio,
                figures.get(4).cell(0));
    }

    /** Starts Grapevine with each policy, and then Redis. Null stands for no storage. */
    private void start(int entries, @Nullable SyncPolicy... policies) throws IOException {
        for (SyncPolicy sync : policies) {
            String name = sync == null
                    ? "in memory"
                    : sync.name().toLowerCase(Locale.ROOT).replace('_', '-');
            start(entries, new Kind("Grapevine, " + name, GrapevineStoredMap.class, sync));
        }
        if (withRedis) {
            for (SyncPolicy sync : policies) {
                String name = sync == null ? "in memory" : "appendfsync " + RedisStoredMap.appendfsync(sync);
                start(entries, new Kind("Redis, " + name, RedisStoredMap.class, sync));
            }
        }
    }

    private void start(int entries, Kind kind) throws IOException {
        StorageSystem system = new StorageSystem(kind, entries, directory, options);
        systems.add(system);
        system.start();
    }

    /** The figures of each system in interleaved rounds. */
    private List<Samples> measure(int count, Turn turn) throws IOException {
        List<Samples> figures = systems.stream().map(system -> new Samples()).toList();
        for (int round = 0; round < count; round++) {
            for (int i = 0; i < systems.size(); i++) {
                figures.get(i).add(turn.take(systems.get(i)));
            }
        }
        return figures;
    }

    private void verify() throws IOException {
        for (StorageSystem system : systems) {
            system.verify();
        }
    }

    private void closeSystems() throws IOException {
        while (!systems.isEmpty()) {
            systems.remove(0).close();
        }
    }

    private static void heading(String format, Object... values) {
        System.out.println();
        row(format, values);
        System.out.println("|---".repeat(format.split("\\|").length) + "|");
    }

    private static void row(String format, Object... values) {
        System.out.printf(Locale.ROOT, "| " + format + " |%n", values);
    }

    @FunctionalInterface
    private interface Turn {

        double take(StorageSystem system) throws IOException;
    }
}
