package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.simulation.CallHistory.Ending;
import dev.grapevine.simulation.CallHistory.Life;
import dev.grapevine.simulation.CallHistory.Run;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The application on one simulated node. Its timers stall and die with the node's process. */
final class CallMember {

    final Life life;
    final Grapevine node;
    private final SimulatedCluster cluster;
    private final Scheduler threads;
    private final Map<String, List<Run>> running = new LinkedHashMap<>();

    CallMember(SimulatedCluster cluster, int index) {
        this.cluster = cluster;
        this.life = new Life(cluster.life(index), index);
        this.node = cluster.node(index);
        this.threads = cluster.context().network().hosts().get(index).process().parallel();
    }

    long now() {
        return cluster.scheduler().nanos();
    }

    Mono<Long> delay(Duration duration) {
        return duration.isZero() ? Mono.just(0L) : Mono.delay(duration, threads);
    }

    void after(Duration delay, Runnable action) {
        threads.schedule(action, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    void trace(String kind, String content) {
        cluster.trace(life.index, kind, content);
    }

    /** Fails the simulation because of an error that the contract does not allow. */
    void unexpected(Throwable error) {
        cluster.broken(error);
    }

    /** Records that a handler was invoked. */
    Run begin(String handler) {
        List<Run> runs = running.computeIfAbsent(handler, name -> new ArrayList<>());
        Run run = new Run(life, now(), runs.size() + 1);
        runs.add(run);
        return run;
    }

    /** Records the end of a handler's publisher before the node learns of it. */
    <T> Flux<T> observe(Run run, Flux<T> handler) {
        return handler.doOnComplete(() -> end(run, Ending.COMPLETED))
                .doOnError(error -> end(run, Ending.FAILED))
                .doOnCancel(() -> end(run, Ending.CANCELLED));
    }

    void end(Run run, Ending ending) {
        if (run.ending == null) {
            run.ending = ending;
            run.end = now();
            running.values().forEach(runs -> runs.remove(run));
        }
    }

    void crashed() {
        life.crashedAt = now();
        running.values().stream().flatMap(List::stream).toList().forEach(run -> end(run, Ending.KILLED));
    }

    boolean isIdle() {
        return running.values().stream().allMatch(List::isEmpty);
    }
}
