package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** One bad worker or job harms no other. Member 0 sends. */
@Tag("ci")
class JobIsolationTest {

    private static final Duration LIMIT = Duration.ofHours(1);

    enum OldKind {
        MAIL
    }

    enum NewKind {
        MAIL,
        PUSH
    }

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(4).seed(2).start();

    @BeforeEach
    void form() {
        cluster.awaitMembership(LIMIT);
    }

    @Test
    void aBrokenWorkerGetsFewJobsAndCostsNoneItsLastAttempt() {
        Random random = new Random(7);
        AtomicInteger wasted = new AtomicInteger();
        await(at(1).work(job -> Mono.error(new IllegalStateException("disk full " + wasted.incrementAndGet()))));
        await(at(2).work(job -> take(200).filter(done -> random.nextInt(20) > 0).single()));

        assertThat(await(at(0).sendAll(numbers(2_000)).collectList())).isEmpty();
        assertThat(wasted).hasValueLessThan(40);
    }

    @Test
    void jobsThatOldWorkersCannotDecodeUseNoAttemptUntilANewWorkerStarts() {
        for (int member = 1; member <= 2; member++) {
            await(cluster.node(member)
                    .queue("kinds", JsonCodec.of(OldKind.class))
                    .work(job -> take(30)));
        }
        List<String> runs = new ArrayList<>();
        WorkQueue<NewKind> kinds = cluster.node(0).queue("kinds", JsonCodec.of(NewKind.class));
        kinds.sendAll(Flux.range(0, 200).map(i -> i % 10 == 0 ? NewKind.PUSH : NewKind.MAIL))
                .subscribe();
        cluster.advance(Duration.ofMinutes(2));
        assertThat(kinds.backlog()).isEqualTo(20);

        await(kinds.work(job -> Mono.just(runs.add(job.value() + "#" + job.attempt()))));
        cluster.advance(Duration.ofSeconds(31));

        assertThat(runs).hasSize(20).containsOnly("PUSH#1");
    }

    @Test
    @Tag("full")
    void anUndecodableJobIsDescribedAsEarlierReleasesExpect() {
        await(cluster.node(1).queue("kinds", JsonCodec.of(OldKind.class)).work(job -> take(30)));
        WorkQueue<NewKind> kinds = cluster.node(0)
                .queue(
                        "kinds",
                        JsonCodec.of(NewKind.class),
                        QueueOptions.<NewKind>defaults().withMaxAttempts(1));

        DeadLetter<NewKind> letter =
                await(kinds.sendAll(Flux.just(NewKind.PUSH)).single());

        assertThat(cluster.time()).isGreaterThan(Duration.ofMinutes(10));
        assertThat(((RemoteFailureException) letter.error()).reason())
                .startsWith("IllegalArgumentException: Cannot decode the payload with codec ");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 5})
    void aJobThatCrashesItsWorkersIsTheOnlyDeadLetter(int maxAttempts) {
        cluster.onStart((member, node) -> {
            if (member > 0) {
                node.queue("jobs", Codecs.utf8())
                        .work(job -> job.value().equals("20") ? crash(member) : take(5_000))
                        .subscribe();
            }
        });
        WorkQueue<String> jobs = cluster.node(0)
                .queue("jobs", Codecs.utf8(), QueueOptions.<String>defaults().withMaxAttempts(maxAttempts));

        assertThat(await(jobs.sendAll(numbers(300)).map(DeadLetter::value).collectList()))
                .containsExactly("20");
    }

    @Test
    void aSingleJobAndASmallBulkDoNotWaitBehindALargeBulk() {
        await(at(1).work(job -> take(500)));
        at(0).sendAll(numbers(5_000)).subscribe();
        cluster.advance(Duration.ofSeconds(2));

        cluster.await(at(0).send("reset"), Duration.ofMillis(1_100));
        cluster.await(at(0).sendAll(numbers(8)).then(), Duration.ofMillis(1_600));

        assertThat(at(0).backlog()).isGreaterThan(4_000);
    }

    @Test
    void jobsThatWaitForJobsOfTheirOwnQueueAreReportedOnce() {
        await(at(0).work(2, job -> job.value().equals("child") ? take(50) : at(0).send("child")));

        List<String> lines = LogLines.of("dev.grapevine.runtime.call.CallRuntime", () -> {
            at(0).sendAll(numbers(4)).subscribe();
            cluster.advance(Duration.ofMinutes(5));
        });

        assertThat(lines).singleElement().asString().contains("queue 'jobs'", "wait for jobs of the same queue");
    }

    private Mono<Void> crash(int member) {
        take(500).subscribe(due -> cluster.crash(member));
        take(10_500).subscribe(due -> cluster.restart(member));
        return Mono.never();
    }

    private WorkQueue<String> at(int member) {
        return cluster.node(member).queue("jobs", Codecs.utf8());
    }

    private <T> T await(Mono<T> call) {
        return cluster.await(call, LIMIT);
    }

    private Mono<Long> take(long millis) {
        return Mono.delay(Duration.ofMillis(millis), cluster.scheduler());
    }

    private static Flux<String> numbers(int count) {
        return Flux.range(0, count).map(String::valueOf);
    }
}
