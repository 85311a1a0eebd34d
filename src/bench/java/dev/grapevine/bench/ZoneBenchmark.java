package dev.grapevine.bench;

import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * What crosses between zones while one member publishes, with zones set and without, in a simulated cluster: all bytes that
 * members of different zones send to each other, membership and repairs included. Fails if a message does not reach everybody.
 * Run: {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.ZoneBenchmark -Dbench.args="--members 9 --zones 3"}.
 */
public final class ZoneBenchmark {

    private ZoneBenchmark() {}

    /**
     * Runs what is asked for and prints a table.
     *
     * @param args {@code --members}, {@code --zones}, {@code --messages} and {@code --sizes}, each with a value
     */
    public static void main(String[] args) {
        Arguments arguments = new Arguments(args);
        int members = arguments.number("members", 9);
        int zones = arguments.number("zones", 3);
        int messages = arguments.number("messages", 1_000);
        System.out.println("| message | zones set | bytes between zones a message | copies of the payload |");
        System.out.println("|---|---|---|---|");
        for (int size : arguments.numbers("sizes", "100,1000,10000")) {
            for (boolean set : new boolean[] {false, true}) {
                double bytes = run(members, zones, messages, size, set);
                System.out.printf(
                        Locale.ROOT, "| %,d B | %s | %,.0f | %.2f |%n", size, set ? "yes" : "no", bytes, bytes / size);
            }
        }
    }

    private static double run(int members, int zones, int messages, int size, boolean set) {
        String[] names = IntStream.range(0, set ? zones : 0)
                .mapToObj(zone -> "zone-" + zone)
                .toArray(String[]::new);
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(members).zones(names).start();
        cluster.awaitMembership(Duration.ofSeconds(30));
        cluster.advance(Duration.ofSeconds(5));
        int[] given = new int[members];
        for (int i = 0; i < members; i++) {
            int member = i;
            cluster.node(i).topic("news", Codecs.byteArray()).messages().subscribe(message -> given[member]++);
        }
        long before = crossed(cluster, zones);
        for (int i = 0; i < messages; i++) {
            cluster.node(0)
                    .topic("news", Codecs.byteArray())
                    .publish(new byte[size])
                    .subscribe();
            cluster.advance(Duration.ofMillis(1));
        }
        cluster.advance(Duration.ofSeconds(1));
        for (int count : given) {
            if (count != messages) {
                throw new IllegalStateException("A member was given " + count + " of " + messages);
            }
        }
        return (crossed(cluster, zones) - before) / (double) messages;
    }

    private static long crossed(SimulatedCluster cluster, int zones) {
        long bytes = 0;
        for (int from = 0; from < cluster.size(); from++) {
            for (int to = 0; to < cluster.size(); to++) {
                bytes += from % zones == to % zones ? 0 : cluster.bytesSent(from, to);
            }
        }
        return bytes;
    }
}
