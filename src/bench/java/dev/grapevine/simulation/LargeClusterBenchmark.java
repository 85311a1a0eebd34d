package dev.grapevine.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import dev.grapevine.bench.Arguments;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.transport.LinkLimits;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;

/**
 * Simulates the links and traffic of a {@link LeaderWorkload} in partial-view mode.
 *
 * <p>Run: {@code mvn -Pbench -Dbench.main=dev.grapevine.simulation.LargeClusterBenchmark}. The defaults are {@code
 * --members 300 --majority 1 --peers 256 --connections 512 --batch 75 --seed 1}, where a batch of 0 skips the rolling deploy.
 *
 * <p>The manual's clusters are {@code --majority 0}, {@code --members 1000 --majority 0 --connections 1500}, the
 * defaults, and {@code --members 100 --peers 80 --batch 25}, with {@code -Dbench.jvm=-Xmx14g}.
 *
 * <p>A deploy starts a batch of members, stops as many once these are ready, and pauses for 10 s. A handover includes
 * the grace period of the cancelled work. Contenders are sampled from {@code links()}. With majorities, they include
 * the members that sync for a vote or a retirement.
 */
@NullMarked
public final class LargeClusterBenchmark {

    private final SimulatedCluster cluster;
    private final LeaderWorkload workload;
    private final int members;

    private LargeClusterBenchmark(Arguments arguments) {
        members = arguments.number("members", 300);
        boolean isMajority = arguments.number("majority", 1) == 1;
        SimulatedClusterBuilder builder = SimulatedCluster.builder()
                .members(members)
                .seed(arguments.number("seed", 1))
                .settings(NodeSettings.defaults()
                        .withOverlay(overlay -> overlay.withMaxPeers(arguments.number("peers", 256))))
                .links(LinkLimits.defaults().withMaxConnections(arguments.number("connections", 512)));
        cluster = (isMajority ? builder.expectedMembers(members) : builder).start();
        workload = new LeaderWorkload(cluster, isMajority ? Replicas.majority() : Replicas.all());
    }

    /** Prints a row for each phase. */
    public static void main(String[] args) {
        Arguments arguments = new Arguments(args);
        new LargeClusterBenchmark(arguments).run(arguments.number("batch", 75));
    }

    private void run(int batch) {
        System.out.println(
                "| Phase | s | Without a leader, s | Terms | Runs | Mean links | Most links | Members with a quorum of links | kB/s per member |");
        measure("start", () -> workload.until(workload::hasLeader));
        measure("settling", () -> workload.pass(ofSeconds(30)));
        measure("steady", () -> workload.pass(ofSeconds(30)));
        if (batch > 0) {
            measure("rolling deploy", () -> deploy(batch));
            measure("settling", () -> workload.pass(ofSeconds(30)));
        }
        measure("leader killed", () -> {
            workload.crashLeader();
            workload.pass(ofSeconds(30));
        });
        if (batch > 0) {
            measure("its retirement", () -> workload.pass(ofMinutes(1)));
        }
    }

    private void deploy(int batch) {
        for (int old = 0; old < members; old += batch) {
            int count = Math.min(batch, members - old);
            cluster.grow(cluster.size() + count);
            Future<?> ready = Flux.range(cluster.size() - count, count)
                    .flatMap(member -> cluster.node(member).ready())
                    .then()
                    .toFuture();
            workload.until(ready::isDone);
            IntStream.range(old, old + count).forEach(cluster::stop);
            workload.pass(ofSeconds(10));
        }
    }

    private void measure(String name, Runnable phase) {
        Duration start = cluster.time();
        long bytes = bytesSent();
        int runs = workload.runs.size();
        workload.resetFigures();
        phase.run();
        double seconds = cluster.time().minus(start).toMillis() / 1e3;
        System.out.printf(
                "| %s | %.0f | %.1f | %d | %d | %.1f | %d | %d | %.1f |%n",
                name,
                seconds,
                workload.withoutLeader.toMillis() / 1e3,
                workload.terms,
                workload.runs.size() - runs,
                workload.links.getAverage(),
                workload.links.getMax(),
                workload.contenders.size(),
                (bytesSent() - bytes) / 1e3 / seconds / members);
    }

    private long bytesSent() {
        return IntStream.range(0, cluster.size())
                .mapToLong(from -> IntStream.range(0, cluster.size())
                        .mapToLong(to -> cluster.bytesSent(from, to))
                        .sum())
                .sum();
    }
}
