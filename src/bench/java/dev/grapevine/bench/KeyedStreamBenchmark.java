package dev.grapevine.bench;

import dev.grapevine.bench.StreamHost.Price;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/**
 * Measures the CPU time of a keyed browser stream whose clients follow a few of many keys, and that of WebFlux alone.
 *
 * <p>With the default arguments, each of 10,000 clients follows one of 1,000,000 keys, for three rounds. One load is
 * 4,000 messages per second to keys with clients. The other is 30,000 per second, of which 99 % have no client. WebFlux
 * alone subscribes to the same topic and keeps a sink per key. CPU time includes heartbeats and messages without a
 * client.
 */
@NullMarked
public final class KeyedStreamBenchmark {

    /** Also the heartbeat interval, so that every round has one heartbeat per client. */
    private static final int ROUND_SECONDS = 10;

    private static final int TICKS_PER_SECOND = 20;

    /** Messages to the keys in turn, {@code step} keys apart. */
    private static final class Traffic {
        final String name;
        final int rate;
        final int step;
        final Samples cpu = new Samples();
        int next;

        Traffic(String name, int rate, int step) {
            this.name = name;
            this.rate = rate;
            this.step = step;
        }
    }

    private final int clientCount;
    private final int keysPerClient;
    private final int rounds;
    private final List<Traffic> traffics;
    private final List<String> options = new ArrayList<>();

    /** The number of messages so far, by key. */
    private final int[] published;

    private KeyedStreamBenchmark(Arguments arguments, String profile) {
        clientCount = arguments.number("clients", 10_000);
        keysPerClient = Math.max(1, arguments.number("keys", 1_000_000) / clientCount);
        rounds = arguments.number("rounds", 3);
        published = new int[clientCount * keysPerClient];
        traffics = List.of(
                new Traffic("keys with clients", arguments.number("rate", 4_000), keysPerClient),
                new Traffic("all keys", arguments.number("all-rate", 30_000), 1));
        options.add("-Dspring.profiles.active=" + profile);
        options.add("-Dgrapevine.streams.heartbeat=" + ROUND_SECONDS + "s");
        String recording = arguments.text("profile", "");
        if (!recording.isEmpty()) {
            options.add("-XX:StartFlightRecording=settings=profile,filename=" + recording + "-" + profile + ".jfr");
        }
    }

    /**
     * Prints the table.
     *
     * @param args {@code --clients}, {@code --keys}, {@code --rounds}, the messages per second to keys with clients ({@code --rate}) and
     *     to all keys ({@code --all-rate}), and {@code --profile} with a prefix for the files of flight recordings
     * @throws Exception if a process fails, or a client gets a reset or does not get each of its messages once
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        List<Traffic> keyed = new KeyedStreamBenchmark(arguments, "keyed").run();
        List<Traffic> plain = new KeyedStreamBenchmark(arguments, "plain").run();
        System.out.println(
                "| CPU µs per delivered message | Keyed stream | WebFlux alone | Ratio |\n|---|---|---|---|");
        for (int i = 0; i < keyed.size(); i++) {
            Traffic traffic = keyed.get(i);
            Samples baseline = plain.get(i).cpu;
            System.out.printf(
                    Locale.ROOT,
                    "| %,d msg/s to %s | %s | %s | %.2f |%n",
                    traffic.rate,
                    traffic.name,
                    traffic.cpu.cell(0),
                    baseline.cell(0),
                    traffic.cpu.median() / baseline.median());
        }
    }

    private List<Traffic> run() throws IOException, InterruptedException {
        try (StreamCluster cluster = new StreamCluster()) {
            Host host = cluster.start(KeyedStreamHost.class, options);
            List<StreamClient> clients = cluster.open(
                    host,
                    IntStream.range(0, clientCount)
                            .mapToObj(client -> "/prices/" + product(client * keysPerClient))
                            .toList());
            for (int round = 0; round <= rounds; round++) {
                for (Traffic traffic : traffics) {
                    long cpu = host.processorNanos();
                    long owed = owed();
                    publish(cluster, traffic);
                    verify(clients);
                    if (round > 0) { // the first is the warm-up
                        traffic.cpu.add((host.processorNanos() - cpu) / 1e3 / (owed() - owed));
                    }
                }
            }
            clients.forEach(StreamClient::close);
        }
        return traffics;
    }

    private static String product(int key) {
        return "p".repeat(38) + (1_000_000 + key);
    }

    /** The number of messages so far to keys with clients. */
    private long owed() {
        return IntStream.range(0, clientCount)
                .mapToLong(client -> published[client * keysPerClient])
                .sum();
    }

    private void publish(StreamCluster cluster, Traffic traffic) {
        Flux<Price> batch = Flux.range(0, traffic.rate / TICKS_PER_SECOND).map(any -> {
            int key = traffic.next;
            traffic.next = (key + traffic.step) % published.length;
            return new Price(published[key]++, System.nanoTime(), product(key));
        });
        Flux.interval(Duration.ofSeconds(1).dividedBy(TICKS_PER_SECOND), Schedulers.boundedElastic())
                .take((long) ROUND_SECONDS * TICKS_PER_SECOND)
                .doOnNext(tick -> cluster.publish(batch))
                .blockLast();
    }

    private void verify(List<StreamClient> clients) throws InterruptedException {
        for (int i = 0; i < clientCount; i++) {
            StreamClient client = clients.get(i);
            int count = published[i * keysPerClient];
            StreamCluster.await(List.of(client), each -> each.resets() > 0 || each.missing(0, count) == 0);
            if (client.repeats() + client.resets() > 0) {
                throw new IllegalStateException(
                        "Client " + i + " got " + client.repeats() + " repeats and " + client.resets() + " resets");
            }
        }
    }
}
