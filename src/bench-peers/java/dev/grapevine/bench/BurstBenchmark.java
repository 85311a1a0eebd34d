package dev.grapevine.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Counts how much of a burst reaches a subscriber on each system's default limits. Every run starts a new publisher and a new subscriber
 * process. Fails if Grapevine loses a message, except without backpressure in the burst that is meant to exceed the backlog.
 */
@NullMarked
public final class BurstBenchmark {

    private record Burst(int messages, int workMicros, boolean exceedsBacklog) {}

    private static final List<Burst> BURSTS = List.of(
            new Burst(10_000, 100, false),
            new Burst(100_000, 100, false),
            new Burst(1_000_000, 0, false),
            new Burst(1_000_000, 20, true));

    private BurstBenchmark() {}

    /**
     * Prints the table.
     *
     * @param args {@code --runs}, {@code --heap}, and {@code --redis} and {@code --nats} for programs that are not on the PATH
     * @throws IOException if a process cannot be started
     */
    public static void main(String[] args) throws IOException {
        Arguments arguments = new Arguments(args);
        Map<String, Class<? extends Fanout>> kinds = new LinkedHashMap<>();
        kinds.put("Grapevine", GrapevineFanout.class);
        kinds.put("with backpressure", BackpressureFanout.class);
        if (Broker.REDIS.takesPart(arguments)) {
            kinds.put("Redis", RedisFanout.class);
        }
        if (Broker.NATS.takesPart(arguments)) {
            kinds.put("NATS", NatsFanout.class);
        }
        System.out.println("| Burst, work per message | " + String.join(" | ", kinds.keySet()) + " |");
        System.out.println("|---".repeat(kinds.size() + 1) + "|");
        for (Burst burst : BURSTS) {
            StringBuilder row =
                    new StringBuilder(String.format(Locale.ROOT, "| %,d, %d µs |", burst.messages, burst.workMicros));
            for (Class<? extends Fanout> kind : kinds.values()) {
                row.append(' ').append(cell(kind, burst, arguments)).append(" |");
            }
            System.out.println(row);
        }
    }

    private static String cell(Class<? extends Fanout> kind, Burst burst, Arguments arguments) throws IOException {
        List<String> options = new ArrayList<>(arguments.options());
        options.addAll(List.of(
                "-Xmx" + arguments.text("heap", "512m"), "-Dbench.limits=default", "-Dbench.work=" + burst.workMicros));
        IntSummaryStatistics received = new IntSummaryStatistics();
        for (int run = 0; run < arguments.number("runs", 3); run++) {
            try (FanoutCluster cluster = new FanoutCluster(kind.getName(), 2, true, options)) {
                cluster.awaitReady();
                received.accept(Integer.parseInt(cluster.ask("received " + burst.messages + " 100")));
            }
        }
        if (received.getMin() == burst.messages) {
            return "all";
        }
        if (kind == BackpressureFanout.class || (kind == GrapevineFanout.class && !burst.exceedsBacklog)) {
            throw new IllegalStateException(kind.getSimpleName() + " delivered " + received.getMin() + " of " + burst);
        }
        return String.format(Locale.ROOT, "%,d to %,d", received.getMin(), received.getMax());
    }
}
