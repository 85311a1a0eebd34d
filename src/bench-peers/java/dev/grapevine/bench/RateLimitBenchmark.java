package dev.grapevine.bench;

import dev.grapevine.bench.RateLimitHost.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.NullMarked;

/**
 * Rate limiters in three processes with default settings: the latency of one caller over 1,000 keys, the granted calls
 * per second on one hot key, and how many of 600 simultaneous calls pass a limit of 100 per hour.
 *
 * <p>Run: {@code mvn -Pbench,peers -Dbench.main=dev.grapevine.bench.RateLimitBenchmark}. The default arguments are
 * {@code --warmups 40 --rounds 5 --millis 600 --callers 16}, where the callers are each process's calls in flight. For a
 * smoke run, use {@code --warmups 0 --rounds 1 --millis 200}. On two cores, the JIT compiler takes most of the CPU in the
 * first 25 rounds. The manual's table uses {@code --systems GRAPEVINE,BUCKET4J_ON_REDIS_WITH_BATCHING}.
 *
 * <p>With Grapevine, a third of the keys are local, so p67 is about the median of the remote calls. One process owns the
 * hot key and calls without the network. The share of the other two is therefore shown, and also their throughput while
 * the owner makes no calls. With Redis, which runs without persistence, the fastest process stands in for the owner.
 * Bucket4j also runs with batching, its optional optimization for hot keys.
 */
@NullMarked
public final class RateLimitBenchmark {

    private static final String MEDIAN = "p50 µs";
    private static final String TOTAL = "Hot key, calls/s";
    private static final String SHARE = "Of these, remote";
    private static final String REMOTE = "Remote callers only";

    private RateLimitBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args {@code --name value} pairs; {@code --redis} names the server's program if it is not on the PATH
     * @throws Exception if a process fails
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        if (!Broker.REDIS.takesPart(arguments)) {
            return;
        }
        try (Turns<Kind> turns =
                new Turns<>(arguments, MEDIAN, "p67 µs", "p99 µs", TOTAL, SHARE, REMOTE, "Granted of 600")) {
            for (Kind kind : Kind.values()) {
                turns.start(kind, RateLimitHost.class);
            }
            turns.run(40, 5, (hosts, round) -> measure(hosts, round, arguments));
            turns.printTable();
            turns.printRatio(MEDIAN, Kind.GRAPEVINE, Kind.BUCKET4J_ON_REDIS, "below 1");
            turns.printRatio(REMOTE, Kind.GRAPEVINE, Kind.BUCKET4J_ON_REDIS_WITH_BATCHING, "above 1");
        }
    }

    private static double[] measure(List<Host> hosts, int round, Arguments arguments) throws IOException {
        int millis = arguments.number("millis", 600);
        String[] latencies = hosts.get(0).ask("time " + millis).split(" ");

        askAll(hosts, "open hot" + round);
        List<Host> remote = new ArrayList<>(hosts);
        int owner = fastest(hosts);
        remote.remove(owner);
        String load = "load " + millis + " " + arguments.number("callers", 16);
        double[] rates = askAll(hosts, load);
        double total = sum(rates);
        double remoteOnly = sum(askAll(remote, load));

        askAll(hosts, "open-scarce scarce" + round);
        double granted = sum(askAll(hosts, "burst " + 600 / hosts.size()));
        return DoubleStream.concat(
                        Arrays.stream(latencies).mapToDouble(Double::parseDouble),
                        DoubleStream.of(total, total - rates[owner], remoteOnly, granted))
                .toArray();
    }

    /** The API does not reveal a key's owner, but its calls are by far the fastest. */
    private static int fastest(List<Host> hosts) throws IOException {
        List<Double> medians = new ArrayList<>();
        for (Host host : hosts) {
            medians.add(Double.valueOf(host.ask("probe")));
        }
        return medians.indexOf(Collections.min(medians));
    }

    private static double[] askAll(List<Host> hosts, String command) throws IOException {
        for (Host host : hosts) {
            host.tell(command);
        }
        double[] answers = new double[hosts.size()];
        for (int i = 0; i < answers.length; i++) {
            answers[i] = Double.parseDouble(hosts.get(i).answer());
        }
        return answers;
    }

    private static double sum(double[] values) {
        return Arrays.stream(values).sum();
    }
}
