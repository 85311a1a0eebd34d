package dev.grapevine.bench;

import dev.grapevine.bench.MeteredCluster.Loopback;
import dev.grapevine.bench.MeteredCluster.Simulated;
import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.topic.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import reactor.core.publisher.Flux;

/** A process that runs one case of {@link InterestBenchmark}, and answers with its cells. */
public final class InterestHost {

    private static final byte[] MESSAGE = new byte[1_000];

    private InterestHost() {}

    /**
     * Serves the benchmark.
     *
     * @param args none
     * @throws Exception if a message is lost
     */
    public static void main(String[] args) throws Exception {
        StorageHost.haltOnFailure();
        Host.serve(command -> switch (command[0]) {
            case "rooms" -> rooms(command);
            case "ten" -> oneSubscriberOfTen();
            case "stall" -> burst(command[1].equals("muted"), command[2].equals("stalled"));
            case "first" -> firstMessage(start(command[1], GrapevineObserver.NONE), command[2].equals("muted"));
            default -> throw new IllegalArgumentException(command[0]);
        });
    }

    /** Starts {@code 8} members on loopback, or {@code 8s} simulated ones. */
    private static MeteredCluster start(String arrangement, GrapevineObserver observer) throws IOException {
        int members = members(arrangement);
        return arrangement.endsWith("s") ? Simulated.start(members, observer) : Loopback.start(members, observer);
    }

    private static int members(String arrangement) {
        return Integer.parseInt(arrangement.replace("s", ""));
    }

    private static String rooms(String[] command) throws IOException {
        int rooms = Integer.parseInt(Arguments.passed("rooms", "1000"));
        Duration interval = Duration.ofMillis(Long.parseLong(command[4]));
        RoomWorkload workload = new RoomWorkload(rooms, Integer.parseInt(command[3]), interval);
        boolean isBaseline = command[5].equals("baseline");
        // At least one idle digest, and two messages per stream. The baseline is steady at once, and slow to simulate.
        Duration time = Duration.ofMillis(Math.max(isBaseline ? 2_000 : 10_000, 4 * interval.toMillis()));
        return workload.run(
                start(command[1], workload), members(command[1]), command[2].equals("any"), time, !isBaseline);
    }

    private static String oneSubscriberOfTen() throws IOException {
        MeteredCluster cluster = Simulated.start(10, GrapevineObserver.NONE);
        AtomicLong received = new AtomicLong();
        topic(cluster, 1, "t").messages().subscribe(message -> received.incrementAndGet());
        long before = cluster.bytesSent();
        for (int i = 0; i < 5_000; i++) {
            topic(cluster, 0, "t").publish(MESSAGE).subscribe();
            cluster.advance(Duration.ofMillis(1));
        }
        cluster.advance(Duration.ofSeconds(1));
        cluster.await(() -> received.get() == 5_000, "every message");
        return String.format(Locale.ROOT, "%.1f MB", (cluster.bytesSent() - before) / 1e6);
    }

    /** Times 100 MB from member 0 to member 1. Member 2 has no subscriber. */
    private static String burst(boolean muted, boolean stalled) {
        Simulated cluster = Simulated.start(3, GrapevineObserver.NONE);
        AtomicLong received = new AtomicLong();
        topic(cluster, 1, "t").messages().subscribe(message -> received.incrementAndGet());
        prepare(cluster, List.of("t"), muted);
        received.set(0);
        if (stalled) {
            cluster.cluster().stall(2, Duration.ofSeconds(3));
        }
        long start = cluster.nanos();
        publish(cluster, "t", 100_000);
        cluster.await(() -> received.get() == 100_000, "the burst");
        return String.format(Locale.ROOT, "%,.0f ms", (cluster.nanos() - start) / 1e6);
    }

    /** Times a message that is published right after the subscription, on 200 topics after as many for warm-up. */
    private static String firstMessage(MeteredCluster cluster, boolean muted) {
        prepare(cluster, IntStream.range(0, 400).mapToObj(i -> "t" + i).toList(), muted);
        Samples millis = new Samples();
        for (int i = 0; i < 400; i++) {
            AtomicLong delay = new AtomicLong(-1);
            long start = cluster.nanos();
            topic(cluster, 1, "t" + i)
                    .messages()
                    .filter(message -> message.value().length == 1)
                    .subscribe(message -> delay.set(cluster.nanos() - start));
            topic(cluster, 0, "t" + i).publish(new byte[1]).subscribe();
            cluster.await(() -> delay.get() >= 0, "the first message");
            if (i >= 200) {
                millis.add(delay.get() / 1e6);
            }
            cluster.advance(Duration.ofMillis(i % 17)); // out of step with the members' timers
        }
        return String.format(Locale.ROOT, "%.1f ms, %.1f ms", millis.median(), millis.quantile(0.99));
    }

    /** Opens member 0's streams, and optionally makes them busy, so that members without a subscriber mute them. */
    private static void prepare(MeteredCluster cluster, List<String> topics, boolean muted) {
        for (int count : new int[] {1, muted ? 10 : 0}) {
            topics.forEach(name -> publish(cluster, name, count));
            cluster.advance(Duration.ofSeconds(2));
        }
    }

    private static void publish(MeteredCluster cluster, String name, int count) {
        topic(cluster, 0, name)
                .publishAll(Flux.range(0, count).map(i -> MESSAGE))
                .subscribe();
    }

    private static Topic<byte[]> topic(MeteredCluster cluster, int member, String name) {
        return cluster.node(member).topic(name, Codecs.byteArray());
    }
}
