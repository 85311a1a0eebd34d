package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulatedClusterBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A simulated cluster with one queue, which records every attempt that its workers start. */
final class JobCluster {

    static final Duration LIMIT = Duration.ofMinutes(20);

    record Run(int member, Job<String> job, Duration at) {}

    final SimulatedCluster cluster;
    final List<Run> runs = new ArrayList<>();
    final List<String> done = new ArrayList<>();

    JobCluster(int members) {
        this(members, builder -> builder);
    }

    JobCluster(int members, UnaryOperator<SimulatedClusterBuilder> customizer) {
        cluster = customizer
                .apply(SimulatedCluster.builder().members(members).seed(1))
                .start();
        cluster.awaitMembership(LIMIT);
        for (int i = 0; i < members; i++) {
            await(cluster.node(i).ready());
        }
    }

    WorkQueue<String> queue(int member) {
        return queue(member, QueueOptions.defaults());
    }

    WorkQueue<String> queue(int member, QueueOptions<String> options) {
        return cluster.node(member).queue("mails", Codecs.utf8(), options);
    }

    /** Starts workers whose jobs take a fixed time. */
    void work(Duration time, int... members) {
        work(job -> sleep(time), members);
    }

    void work(Function<Job<String>, Mono<?>> handler, int... members) {
        for (int member : members) {
            await(queue(member).work(job -> {
                runs.add(new Run(member, job, cluster.time()));
                return handler.apply(job).doOnSuccess(result -> done.add(job.value()));
            }));
        }
    }

    Mono<?> sleep(Duration time) {
        return time.isZero() ? Mono.empty() : Mono.delay(time, cluster.scheduler());
    }

    List<String> enqueue(int member, int count) {
        List<String> jobs =
                Flux.range(0, count).map(String::valueOf).collectList().block();
        assertThat(await(queue(member).enqueueAll(Flux.fromIterable(jobs)).count()))
                .isEqualTo(count);
        return jobs;
    }

    List<String> started() {
        return runs.stream().map(run -> run.job.value()).toList();
    }

    <T> T await(Mono<T> result) {
        return cluster.await(result, LIMIT);
    }

    void until(BooleanSupplier condition) {
        assertThat(cluster.runUntil(condition, LIMIT)).isTrue();
    }

    /** Waits until a member holds no job that is not dead, and then for late repeats. */
    void settle(int member) {
        until(() -> {
            QueueStats stats = queue(member).stats();
            return stats.waiting() + stats.delayed() + stats.retrying() == 0;
        });
        cluster.advance(Duration.ofSeconds(20));
    }

    void stop(int member) {
        cluster.stop(member);
        await(cluster.node(member).stop());
    }

    void restart(int member) {
        cluster.restart(member);
        await(cluster.node(member).ready());
    }
}
