package dev.grapevine.queue;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Two members have no storage, and one of member 0's many short jobs halts the process that runs it. */
@NullMarked
class HaltingJobTest {

    private static final int JOBS = 600;
    private static final int MAX_PREFETCH = 256;

    enum Load {
        BULK,
        SINGLE,
        KEYED,
        /** The halting job and some others fail once. */
        RETRIED,
        SENT
    }

    private final List<Integer> halted = new ArrayList<>();

    @ParameterizedTest
    @EnumSource
    @Tag("ci")
    void itEndsOnlyOneMemberAndDelaysFewJobs(Load load) {
        for (int seed = 1; seed <= TestScale.size(2, 24); seed++) {
            long chosen = seed;
            Random random = new Random(seed);
            int concurrency = List.of(1, 4, 16, 200).get(random.nextInt(4));
            int victim = load == Load.SENT ? 1 : seed % 2; // sent jobs end with their sender
            String poison = String.valueOf(random.nextInt(JOBS));
            JobCluster jobs = new JobCluster(2, builder -> builder.seed(chosen));
            jobs.await(jobs.cluster.node(0).map("carts", Codecs.utf8()).put("ada", "apples"));
            halted.clear();
            work(jobs, victim, concurrency, load, poison);
            boolean startsLate = seed % 3 != 0;
            if (!startsLate) {
                work(jobs, 1 - victim, concurrency, load, poison);
            }

            submit(jobs, load).onErrorComplete().subscribe();
            jobs.until(() -> !halted.isEmpty());
            int survivor = 1 - halted.get(0);
            if (startsLate) {
                work(jobs, survivor, concurrency, load, poison);
            }
            jobs.cluster.advance(ofSeconds(20));

            assertThat(halted).as("seed %d", seed).hasSize(1);
            if (load != Load.KEYED) { // a suspect holds up its key
                assertThat(jobs.queue(survivor).stats().waiting())
                        .as("seed %d", seed)
                        .isLessThanOrEqualTo(2L * concurrency + MAX_PREFETCH);
            }
        }
    }

    @Test
    @Tag("ci")
    void itEndsOnlyOneMemberIfTheOtherIsUnreachableMeanwhile() {
        JobCluster jobs = new JobCluster(2);
        jobs.enqueue(0, JOBS);
        jobs.cluster.partition(Set.of(0), Set.of(1));
        jobs.queue(0).work(job -> run(jobs, 0, job.value().equals("300"))).subscribe();
        jobs.cluster.advance(ofSeconds(2));

        jobs.cluster.heal();
        jobs.until(() -> !halted.isEmpty());
        work(jobs, 1, 16, Load.BULK, "300");
        jobs.cluster.advance(ofSeconds(20));

        assertThat(halted).containsExactly(0);
    }

    @Test
    void jobsWaitForAPausedMemberOnlyUntilItIsDeclaredDead() {
        JobCluster jobs = new JobCluster(2);
        List<String> all = jobs.enqueue(0, 100);
        jobs.cluster.stall(1, JobCluster.LIMIT);
        jobs.work(Duration.ZERO, 0);

        jobs.until(() -> jobs.cluster.node(0).members().size() == 1);
        jobs.cluster.advance(ofMillis(100));

        assertThat(jobs.done).containsExactlyInAnyOrderElementsOf(all);
    }

    @Test
    void jobsDoNotWaitForAMemberThatLeaves() {
        JobCluster jobs = new JobCluster(2);
        List<String> all = jobs.enqueue(0, JOBS);
        jobs.work(ofMillis(10), 0);

        jobs.cluster.stop(1);
        jobs.cluster.advance(ofMillis(500));

        assertThat(jobs.done).containsExactlyInAnyOrderElementsOf(all);
    }

    private void work(JobCluster jobs, int member, int concurrency, Load load, String poison) {
        jobs.await(jobs.queue(member)
                .work(
                        concurrency,
                        job -> load == Load.RETRIED
                                        && job.attempt() == 1
                                        && job.value().endsWith(poison.substring(poison.length() - 1))
                                ? Mono.error(new IllegalStateException("not yet"))
                                : run(jobs, member, job.value().equals(poison))));
    }

    private Mono<Void> run(JobCluster jobs, int member, boolean isPoison) {
        if (isPoison && jobs.cluster.isRunning(member)) {
            halted.add(member);
            jobs.cluster.crash(member);
        }
        return isPoison ? Mono.never() : Mono.empty();
    }

    private static Flux<?> submit(JobCluster jobs, Load load) {
        Flux<String> all = Flux.fromStream(IntStream.range(0, JOBS).mapToObj(String::valueOf));
        WorkQueue<String> queue = jobs.queue(0);
        return switch (load) {
            case BULK, RETRIED -> queue.enqueueAll(all);
            case SINGLE -> all.flatMap(queue::enqueue);
            case KEYED ->
                jobs.queue(0, QueueOptions.<String>defaults().withKey(job -> "k" + Integer.parseInt(job) % 100))
                        .enqueueAll(all);
            case SENT -> all.flatMap(queue::send);
        };
    }
}
