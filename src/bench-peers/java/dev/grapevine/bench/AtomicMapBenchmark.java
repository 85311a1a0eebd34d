package dev.grapevine.bench;

import dev.grapevine.bench.Counters.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.util.FileSystemUtils;

/**
 * Exact counters in three processes: an atomic map under {@code majority()}, {@code INCR} on one Redis without
 * persistence, and Hazelcast's {@code IMap} with one backup, by an entry processor and by a loop of {@code get} and
 * {@code replace}. Each caller is a thread that waits for its call. Every number is checked for a repeat.
 *
 * <p>Run: {@code mvn -Pbench,peers -Dbench.main=dev.grapevine.bench.AtomicMapBenchmark}. The default arguments are
 * {@code --warmups 50 --rounds 7 --millis 500 --faults 3}. {@code --rounds 0} runs only the faults, and
 * {@code --record} names a file for the results.
 *
 * <p>A single caller picks among 1,000 keys, a third of which its Hazelcast member owns. The hot key has 8 callers in
 * each process. Each run of the faults has new processes and another victim, which is frozen for 8 s, thawed, and then
 * killed. That is long enough for Grapevine to remove it, whereas Hazelcast waits for 60 s. Each process then has a
 * ninth caller on all keys, so that some calls need the victim as their owner. Only the other two processes' calls count.
 */
@NullMarked
public final class AtomicMapBenchmark {

    private static final String UPDATE = "increment: mean µs";
    private static final String HOT = "hot key: calls/s";
    private static final String[] SPEEDS = {
        UPDATE,
        "increment: p50 µs",
        "increment: p99 µs",
        "read: mean µs",
        "read: p50 µs",
        "read: p99 µs",
        HOT,
        "hot key: longest call in ms",
        "failed calls",
        "repeats so far"
    };
    private static final String[] FAULTS = {
        "frozen member: longest call in ms",
        "killed member: longest call in ms",
        "failed calls beside faults",
        "repeats beside faults"
    };
    private static final int FREEZE_MILLIS = 8_000;

    /** Hazelcast asks for these JVM options, for its best performance. */
    private static final String MODULES = "--add-modules java.se --add-exports java.base/jdk.internal.ref=ALL-UNNAMED"
            + " --add-opens java.base/java.lang=ALL-UNNAMED --add-opens java.base/sun.nio.ch=ALL-UNNAMED"
            + " --add-opens java.management/sun.management=ALL-UNNAMED"
            + " --add-opens jdk.management/com.sun.management.internal=ALL-UNNAMED ";

    private record Load(double succeeded, double failed, double longestMillis) {}

    private AtomicMapBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args {@code --name value} pairs; {@code --redis} names the server's program if it is not on the PATH
     * @throws Exception if a process fails
     */
    public static void main(String[] args) throws Exception {
        Path ledgers = Files.createTempDirectory("ledgers");
        Arguments given = new Arguments(args);
        Arguments arguments =
                given.with("ledgers", ledgers.toString()).with("options", MODULES + given.text("options", ""));
        Recording recording = new Recording();
        try {
            if (arguments.number("rounds", 7) > 0) {
                compareSpeeds(arguments, recording);
            }
            for (int run = 0; run < arguments.number("faults", 3); run++) {
                compareFaults(arguments, run % Turns.MEMBERS, recording);
            }
        } finally {
            FileSystemUtils.deleteRecursively(ledgers);
        }
    }

    private static void compareSpeeds(Arguments arguments, Recording recording) throws Exception {
        try (Turns<Kind> turns = new Turns<>(arguments, SPEEDS)) {
            for (Kind kind : Kind.values()) {
                if (kind != Kind.REDIS || Broker.REDIS.takesPart(arguments)) {
                    turns.start(kind, AtomicMapHost.class);
                }
            }
            turns.run(50, 7, (hosts, round) -> speeds(hosts, arguments.number("millis", 500)));
            turns.printTable();
            turns.printRatio(UPDATE, Kind.GRAPEVINE, Kind.HAZELCAST_PROCESSOR, "at most 2");
            turns.printRatio(HOT, Kind.GRAPEVINE, Kind.HAZELCAST_PROCESSOR, "above 1");
            turns.record(recording);
            recording.write(arguments);
        }
    }

    private static double[] speeds(List<Host> hosts, int millis) throws IOException {
        double[] updates = figures(hosts.get(0).ask("update " + millis));
        double[] reads = figures(hosts.get(0).ask("get " + millis));
        tell(hosts, "load " + millis + " 8 0");
        Load hot = finish(hosts);
        double[] others = {hot.succeeded() * 1e3 / millis, hot.longestMillis(), hot.failed(), repeats(hosts)};
        return Stream.of(updates, reads, others)
                .flatMapToDouble(DoubleStream::of)
                .toArray();
    }

    private static void compareFaults(Arguments arguments, int victim, Recording recording) throws Exception {
        try (Turns<Kind> turns = new Turns<>(arguments.with("warmups", "0").with("rounds", "1"), FAULTS)) {
            turns.start(Kind.GRAPEVINE, AtomicMapHost.class);
            turns.start(Kind.HAZELCAST_PROCESSOR, AtomicMapHost.class);
            turns.run(0, 1, (hosts, round) -> faults(hosts, hosts.get(victim)));
            turns.printTable();
            turns.record(recording);
            recording.write(arguments);
        }
    }

    private static double[] faults(List<Host> hosts, Host victim) throws IOException, InterruptedException {
        List<Host> others = new ArrayList<>(hosts);
        others.remove(victim);
        tell(hosts, "load 4000 8 1"); // loads the classes
        finish(hosts);

        tell(hosts, "load " + (FREEZE_MILLIS + 3_000) + " 8 1");
        Thread.sleep(1_000);
        victim.freeze();
        Thread.sleep(FREEZE_MILLIS);
        victim.thaw();
        Load frozen = finish(others);
        victim.answer();

        tell(hosts, "load 4000 8 1");
        Thread.sleep(1_000);
        victim.close();
        Load killed = finish(others);
        return new double[] {
            frozen.longestMillis(), killed.longestMillis(), frozen.failed() + killed.failed(), repeats(others)
        };
    }

    private static void tell(List<Host> hosts, String command) throws IOException {
        for (Host host : hosts) {
            host.tell(command);
        }
    }

    private static Load finish(List<Host> hosts) throws IOException {
        Load all = new Load(0, 0, 0);
        for (Host host : hosts) {
            double[] one = figures(host.answer());
            all = new Load(all.succeeded() + one[0], all.failed() + one[1], Math.max(all.longestMillis(), one[2]));
        }
        return all;
    }

    private static double repeats(List<Host> hosts) throws IOException {
        return Double.parseDouble(hosts.get(0).ask("repeats"));
    }

    private static double[] figures(String answer) {
        return Arrays.stream(answer.split(" ")).mapToDouble(Double::parseDouble).toArray();
    }
}
