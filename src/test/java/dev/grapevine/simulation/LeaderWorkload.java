package dev.grapevine.simulation;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Schedule;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** Every member wants to lead and has the same schedule. Fails on two leaders or a repeated run, and samples the links. */
@NullMarked
final class LeaderWorkload {

    static final Duration PERIOD = Duration.ofSeconds(10);
    private static final Duration SAMPLE = Duration.ofMillis(250);

    final List<Instant> runs = new ArrayList<>();

    /** The members that have had links to half of the cluster. */
    final Set<Integer> contenders = new TreeSet<>();

    IntSummaryStatistics links = new IntSummaryStatistics();
    Duration withoutLeader = Duration.ZERO;
    int terms;

    private final SimulatedCluster cluster;
    private final Map<Integer, Lease> leaders = new HashMap<>();

    LeaderWorkload(SimulatedCluster cluster, Replicas rule) {
        this.cluster = cluster;
        cluster.onStart((member, node) -> {
            node.leases(rule).lead("leader", lease -> lead(member, lease)).subscribe(null, cluster::broken);
            node.leases(rule)
                    .schedule(
                            "task",
                            Schedule.fixedRate(PERIOD),
                            (lease, planned) -> Mono.fromRunnable(() -> ran(planned)))
                    .subscribe(null, cluster::broken);
        });
    }

    private Mono<Void> lead(int member, Lease lease) {
        if (leaders.values().stream().anyMatch(Lease::isValid)) {
            cluster.report("member " + member + " leads beside " + leaders.keySet());
        }
        terms++;
        leaders.put(member, lease);
        return Mono.<Void>never().doOnCancel(() -> leaders.remove(member));
    }

    private void ran(Instant planned) {
        if (runs.contains(planned)) {
            cluster.report("the run for " + planned + " is repeated");
        }
        runs.add(planned);
    }

    boolean hasLeader() {
        return !leaders.isEmpty();
    }

    void crashLeader() {
        leaders.keySet().forEach(cluster::crash);
        leaders.clear();
    }

    void resetFigures() {
        contenders.clear();
        links = new IntSummaryStatistics();
        withoutLeader = Duration.ZERO;
        terms = 0;
    }

    void pass(Duration time) {
        Duration end = cluster.time().plus(time);
        until(() -> cluster.time().compareTo(end) >= 0);
    }

    void until(BooleanSupplier condition) {
        Duration end = cluster.time().plusMinutes(3);
        while (!condition.getAsBoolean()) {
            if (cluster.time().compareTo(end) > 0) {
                throw cluster.failure("the condition has not held within 3 minutes");
            }
            cluster.advance(SAMPLE);
            withoutLeader = hasLeader() ? withoutLeader : withoutLeader.plus(SAMPLE);
            int[] running = IntStream.range(0, cluster.size())
                    .filter(cluster::isRunning)
                    .toArray();
            for (int member : running) {
                int count = cluster.node(member).links().size();
                links.accept(count);
                if (count >= running.length / 2) {
                    contenders.add(member);
                }
            }
        }
    }
}
