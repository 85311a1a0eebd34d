package dev.grapevine.simulation;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.rumor.Strategy;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Measures how writes spread in a simulated cluster in partial-view mode. */
@NullMarked
public final class WriteSpread {

    /**
     * The result of a series of writes.
     *
     * @param millis for each write, the time until all observed members had it, in ascending order
     * @param bytes all traffic of the series, per write and member
     */
    public record Result(List<Long> millis, long bytes) {
        public long median() {
            return millis.get(millis.size() / 2);
        }

        public long longest() {
            return millis.get(millis.size() - 1);
        }
    }

    public final SimulatedCluster cluster;

    private final Map<String, Integer> copies = new HashMap<>();
    private final Map<String, Duration> arrivals = new HashMap<>();
    private int observers;
    private int keys;

    /** Starts a cluster. All members but the first {@code unobserved} must receive the writes. */
    public WriteSpread(int members, int unobserved, Strategy strategy, long seed) {
        cluster = SimulatedCluster.builder()
                .members(members)
                .seed(seed)
                .settings(NodeSettings.defaults()
                        .withOverlay(overlay -> overlay.withMaxPeers(12))
                        .withRumors(rumors -> rumors.withStrategy(strategy)))
                .start();
        cluster.advance(Duration.ofSeconds(20));
        IntStream.range(unobserved, members).forEach(this::observe);
    }

    private void observe(int member) {
        observers++;
        map(member).changes().subscribe(change -> {
            copies.merge(change.key(), 1, Integer::sum);
            arrivals.put(change.key(), cluster.time());
        });
    }

    private ReplicatedMap<String, String> map(int member) {
        return cluster.node(member).map("prices", Codecs.utf8());
    }

    /** Makes writes at an interval, each on the member that a function returns for its number. */
    public Result write(int count, Duration interval, int valueBytes, IntUnaryOperator writer) {
        long before = bytesSent();
        Map<String, Duration> starts = new HashMap<>();
        for (int i = 0; i < count; i++) {
            String key = "key" + keys++;
            starts.put(key, cluster.time());
            map(writer.applyAsInt(i)).put(key, "x".repeat(valueBytes)).subscribe();
            cluster.advance(interval);
        }
        for (String key : starts.keySet()) {
            if (!cluster.runUntil(() -> copies.getOrDefault(key, 0) == observers, Duration.ofSeconds(60))) {
                throw cluster.failure(key + " has not reached all members");
            }
        }
        List<Long> millis = new ArrayList<>();
        starts.forEach((key, start) ->
                millis.add(arrivals.getOrDefault(key, start).minus(start).toMillis()));
        millis.sort(null);
        return new Result(millis, (bytesSent() - before) / count / cluster.size());
    }

    public long bytesSent() {
        return IntStream.range(0, cluster.size())
                .mapToLong(from -> IntStream.range(0, cluster.size())
                        .mapToLong(to -> from == to ? 0 : cluster.bytesSent(from, to))
                        .sum())
                .sum();
    }
}
