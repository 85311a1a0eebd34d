package dev.grapevine.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/**
 * Measures browser streams with thousands of clients on one Spring Boot instance: delivery, a reconnect of all, and
 * memory.
 *
 * <p>The instance has default settings and Actuator's
 * meters. The clients run in another process, whose member publishes 100 bytes of JSON per second. WebFlux alone sends
 * the same events from a Reactor sink, without cursors or a buffer. A missing or repeated message or a reset fails the
 * run.
 *
 * <p>{@code --parts reconnect} kills the instance and connects all clients to another, which may reset each client
 * once. {@code --parts memory} measures the heap that is freed when clients disconnect.
 */
@NullMarked
public final class StreamBenchmark {

    /** Enough to fill the socket and every queue of a client that does not read. */
    private static final int STALLING_MESSAGES = 1_000;

    /** Twice what the replay buffer holds by default. */
    private static final int OVERFLOWING_MESSAGES = 300_000;

    private final int clientCount;
    private final int stalledCount;
    private final int rate;
    private final int rounds;
    private final List<String> options;
    private long peakDirect;

    private StreamBenchmark(Arguments arguments) {
        clientCount = arguments.number("clients", 5_000);
        stalledCount = arguments.number("stalled", 1_000);
        rate = arguments.number("rate", 1);
        rounds = arguments.number("rounds", 5);
        String recording = arguments.text("profile", "");
        options = recording.isEmpty()
                ? List.of()
                : List.of("-XX:StartFlightRecording=settings=profile,filename=" + recording);
    }

    /**
     * Prints the tables.
     *
     * @param args {@code --parts}, {@code --clients}, {@code --stalled} clients, {@code --rate} in messages per second, {@code --rounds},
     *     and {@code --profile} with a file for a flight recording of the part {@code delivery}
     * @throws Exception if a process fails, or a client gets a reset without a crash or does not get each message once
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        StreamBenchmark benchmark = new StreamBenchmark(arguments);
        for (String part : arguments.text("parts", "delivery,reconnect,memory").split(",")) {
            try (StreamCluster cluster = new StreamCluster()) {
                switch (part) {
                    case "delivery" -> benchmark.delivery(cluster);
                    case "reconnect" -> benchmark.reconnect(cluster);
                    case "memory" -> benchmark.memory(cluster);
                    default ->
                        throw new IllegalArgumentException("--parts takes delivery, reconnect and memory, not " + part);
                }
            }
        }
    }

    /** The figures of one endpoint, a value for each round. */
    private record Delivery(String path, Samples p50, Samples p99, Samples cpu) {

        Delivery(String path) {
            this(path, new Samples(), new Samples(), new Samples());
        }
    }

    private void delivery(StreamCluster cluster) throws IOException, InterruptedException {
        Host host = cluster.start(options);
        deliver(cluster, host, new Delivery("/prices"));
        deliver(cluster, host, new Delivery("/plain"));
        List<Delivery> endpoints = List.of(new Delivery("/prices"), new Delivery("/plain"));
        for (int round = 0; round < rounds; round++) {
            for (Delivery endpoint : endpoints) {
                deliver(cluster, host, endpoint);
            }
        }
        System.out.println("| Delivery | p50, ms | p99, ms | CPU µs per event |\n|---|---|---|---|");
        endpoints.forEach(each -> row(each.path, each.p50.cell(0), each.p99.cell(0), each.cpu.cell(0)));
    }

    private void deliver(StreamCluster cluster, Host host, Delivery figures) throws IOException, InterruptedException {
        Samples millis = new Samples();
        List<StreamClient> clients =
                cluster.open(host, figures.path, clientCount, true, nanos -> millis.add(nanos / 1e6));
        StreamCluster.awaitIdle(host);
        int first = cluster.published();
        long cpu = host.processorNanos();
        ticks().take(10L * rate).doOnNext(tick -> cluster.publish(1)).blockLast();
        verify(clients, first, cluster.published(), 0);
        figures.cpu.add((host.processorNanos() - cpu) / 1e3 / clientCount / (cluster.published() - first));
        figures.p50.add(millis.median());
        figures.p99.add(millis.quantile(0.99));
        clients.forEach(StreamClient::close);
        StreamCluster.awaitIdle(host);
    }

    private Flux<Long> ticks() {
        return Flux.interval(Duration.ofSeconds(1).dividedBy(rate), Schedulers.boundedElastic());
    }

    /** Each round kills the clients' instance. They reconnect to one that has served no request yet, without the delay of a browser. */
    private void reconnect(StreamCluster cluster) throws IOException, InterruptedException {
        Host current = cluster.start(List.of());
        List<StreamClient> clients = cluster.open(current, "/prices", clientCount, true, nanos -> {});
        Samples connected = new Samples();
        Samples caughtUp = new Samples();
        Disposable publishing = ticks().subscribe(tick -> cluster.publish(1));
        for (int round = 0; round < rounds; round++) {
            Host next = cluster.start(List.of());
            int port = Integer.parseInt(next.ask("port"));
            Thread.sleep(2_000); // an instance resets cursors that are older than itself
            awaitCaughtUp(cluster, clients);
            current.close();
            StreamCluster.await(clients, StreamClient::isDisconnected);
            Thread.sleep(2_000); // the average retry
            long start = System.nanoTime();
            cluster.reconnect(clients, port);
            StreamCluster.await(clients, StreamClient::isOpen);
            connected.add((System.nanoTime() - start) / 1e9);
            awaitCaughtUp(cluster, clients);
            caughtUp.add((System.nanoTime() - start) / 1e9);
            System.err.println("Resets: " + next.ask("resets"));
            current = next;
        }
        publishing.dispose();
        System.out.println("| Reconnect of all | Connected, s | Caught up, s |\n|---|---|---|");
        row("/prices", connected.cell(1), caughtUp.cell(1));
        // Each crash may reset every client once, since the killed member could have published.
        System.out.println(verify(clients, 0, cluster.published(), rounds * clientCount));
    }

    /** Waits until every client has a message that is at most a second older than the newest. */
    private void awaitCaughtUp(StreamCluster cluster, List<StreamClient> clients) throws InterruptedException {
        for (int attempt = 0; attempt < 20; attempt++) {
            int newest = Math.max(0, cluster.published() - 1);
            StreamCluster.await(clients, client -> client.has(newest));
            if (cluster.published() - 1 - newest <= rate) {
                return;
            }
        }
        throw new IllegalStateException("The instance does not keep up with " + rate + " msg/s; lower --rate");
    }

    private static String verify(List<StreamClient> clients, int from, int to, int allowedResets)
            throws InterruptedException {
        StreamCluster.await(clients, client -> client.has(to - 1));
        int missing = clients.stream().mapToInt(each -> each.missing(from, to)).sum();
        int repeats = clients.stream().mapToInt(StreamClient::repeats).sum();
        int resets = clients.stream().mapToInt(StreamClient::resets).sum();
        String account = String.format(
                Locale.ROOT,
                "%,d messages to each of %,d clients: %,d missing, %,d repeated, %,d resets",
                to - from,
                clients.size(),
                missing,
                repeats,
                resets);
        if (missing + repeats > 0 || resets > allowedResets) {
            throw new IllegalStateException(account);
        }
        return account;
    }

    private void memory(StreamCluster cluster) throws IOException, InterruptedException {
        Host host = cluster.start(List.of("-Dsend-buffer=4096"));
        System.out.println("| Clients | Buffered, MB | Heap per client, KB |\n|---|---|---|");
        weigh(cluster, host, "/heartbeats", true, 0);
        weigh(cluster, host, "/plain", true, 10);
        weigh(cluster, host, "/prices", true, 10);
        long direct = Long.parseLong(host.ask("direct"));
        weigh(cluster, host, "/plain", false, STALLING_MESSAGES);
        weigh(cluster, host, "/prices", false, STALLING_MESSAGES);
        weigh(cluster, host, "/prices", false, OVERFLOWING_MESSAGES);
        weigh(cluster, host, "/prices", true, 10);
        System.out.printf(
                Locale.ROOT,
                "Direct memory per client that does not read: %.0f KB%n",
                (peakDirect - direct) / 1e3 / stalledCount);
    }

    /** The heap that is freed when the clients disconnect, after they were sent some messages. */
    private void weigh(StreamCluster cluster, Host host, String path, boolean reads, int messages)
            throws IOException, InterruptedException {
        List<StreamClient> clients = cluster.open(host, path, reads ? clientCount : stalledCount, reads, nanos -> {});
        for (int sent = 0; sent < messages; ) {
            // Slowly at first, or the plain endpoint would drop messages before its clients have stalled.
            int batch = sent < STALLING_MESSAGES ? 10 : 10_000;
            cluster.publish(batch);
            sent += batch;
            Thread.sleep(200);
        }
        StreamCluster.awaitIdle(host);
        long heap = Long.parseLong(host.ask("heap"));
        peakDirect = Math.max(peakDirect, Long.parseLong(host.ask("direct")));
        clients.forEach(StreamClient::close);
        StreamCluster.awaitIdle(host);
        row(
                path + (reads ? ", reading" : ", not reading"),
                String.format(Locale.ROOT, "%.1f", Long.parseLong(host.ask("buffered")) / 1e6),
                String.format(Locale.ROOT, "%.1f", (heap - Long.parseLong(host.ask("heap"))) / 1e3 / clients.size()));
    }

    private static void row(String... cells) {
        System.out.println("| " + String.join(" | ", cells) + " |");
    }
}
