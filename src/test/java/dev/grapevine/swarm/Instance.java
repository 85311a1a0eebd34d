package dev.grapevine.swarm;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Origin;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/** One process of the application, from its start to its exit. Times are milliseconds of the run. */
final class Instance {

    static final long NEVER = Long.MAX_VALUE / 2;

    final int host;
    final Grapevine node;
    final Scheduler scheduler;
    final long startedAt;
    final Sinks.Empty<Void> exited = Sinks.empty();

    /** The end of each pause, by its start. */
    final Map<Long, Long> pauses = new HashMap<>();

    @Nullable Origin origin;

    long readyAt = NEVER;
    long leftAt = NEVER;
    long exitedAt = NEVER;
    long pausedUntil = -1;
    boolean makesCalls = true;
    boolean wasKilled;

    /** The time up to which what it held was on its disk when it exited. */
    long storedUntil = -1;

    /** Whether its disk had everything that it had confirmed when it exited. */
    boolean hasCompleteDisk;

    Instance(SimulatedCluster cluster, int host) {
        this.host = host;
        node = cluster.node(host);
        scheduler = cluster.scheduler(host);
        startedAt = cluster.time().toMillis();
        node.bind().subscribe(null, stopped -> {}, () -> origin = node.self().origin());
    }

    boolean isRunning() {
        return exitedAt == NEVER;
    }

    /** Returns whether it was ready and had not begun to leave throughout a period. */
    boolean served(long from, long to) {
        return readyAt <= from && to < leftAt;
    }

    boolean lists(Instance other) {
        return node.members().stream().anyMatch(member -> member.origin().equals(other.origin));
    }

    Mono<Long> delay(long millis) {
        return Mono.delay(Duration.ofMillis(millis), scheduler);
    }

    @Override
    public String toString() {
        return "node-" + host + "@" + startedAt;
    }
}
