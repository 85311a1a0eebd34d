package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.header.Headers;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

@Tag("ci")
class DeadJobTest {

    private static final QueueOptions<String> ONCE =
            QueueOptions.<String>defaults().withMaxAttempts(1);

    private final JobCluster jobs = new JobCluster(3);
    private final AtomicBoolean isDown = new AtomicBoolean(true);

    private void workUnlessDown(int... members) {
        jobs.work(job -> isDown.get() ? Mono.error(new IllegalStateException("database down")) : Mono.empty(), members);
    }

    @Test
    @Tag("full")
    void theDefaultsOutlastAnOutageOfTenMinutes() {
        workUnlessDown(1, 2);
        List<String> all = jobs.enqueue(0, 100);

        jobs.cluster.advance(Duration.ofMinutes(10));
        assertThat(jobs.queue(2).stats().retrying()).isEqualTo(100);
        isDown.set(false);
        jobs.settle(0);

        assertThat(jobs.done).containsExactlyInAnyOrderElementsOf(all);
    }

    @Test
    void theDefaultsRetryForAboutADay() {
        QueueOptions<String> defaults = QueueOptions.defaults();
        int scale = 1_000;
        workUnlessDown(0);

        jobs.await(jobs.queue(
                        0,
                        defaults.withBackoff(
                                defaults.minBackoff().dividedBy(scale),
                                defaults.enqueueMaxBackoff().dividedBy(scale)))
                .enqueue("mail"));
        jobs.settle(0);

        assertThat(jobs.runs).hasSize(100);
        assertThat(jobs.runs.get(99).at().minus(jobs.runs.get(0).at()).multipliedBy(scale))
                .isBetween(Duration.ofHours(23), Duration.ofHours(27));
    }

    @Test
    void theAttemptsAndTheBackoffSurviveTheOwner() {
        workUnlessDown(1);
        Duration minute = Duration.ofMinutes(1);
        jobs.await(jobs.queue(0, ONCE.withMaxAttempts(3).withBackoff(minute, minute))
                .enqueue("mail"));
        jobs.until(() -> jobs.queue(2).stats().retrying() == 1);

        jobs.cluster.crash(0);
        jobs.settle(2);

        assertThat(jobs.runs).extracting(run -> run.job().attempt()).containsExactly(1, 2, 3);
        assertThat(jobs.runs.get(1).at().minus(jobs.runs.get(0).at())).isGreaterThan(minute);
        assertThat(jobs.queue(2).stats().dead()).isOne();
    }

    @Test
    void aDeadLetterIsListedOnEveryMemberAndEmittedOnOne() {
        workUnlessDown(1);
        List<String> emitted = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            jobs.queue(i).newDeadJobs().subscribe(job -> emitted.add(job.id()));
            jobs.queue(i).deadLetters().subscribe(letter -> emitted.add(letter.value()));
        }
        Headers headers = Headers.of("tenant", "a");

        String id = jobs.await(
                jobs.queue(0, ONCE).enqueue("mail", JobOptions.defaults().withHeaders(headers)));
        jobs.settle(0);
        jobs.stop(0);

        assertThat(emitted).containsExactlyInAnyOrder(id, "mail");
        assertThat(jobs.await(jobs.queue(2).deadJobs().collectList()))
                .extracting(DeadJob::id, DeadJob::value, DeadJob::headers, DeadJob::attempts, DeadJob::error)
                .containsExactly(tuple(id, "mail", headers, 1, "IllegalStateException: database down"));
    }

    @Test
    void aNonRetryableErrorEndsTheJobImmediately() {
        jobs.work(job -> Mono.error(new NonRetryableException("invalid address")), 1);

        jobs.enqueue(0, 1);
        jobs.settle(0);

        assertThat(jobs.runs).hasSize(1);
        assertThat(jobs.queue(1).stats().dead()).isOne();
    }

    @Test
    void membersThatRetryADeadLetterAtTheSameTimeCauseOneRun() {
        String id = deadLetter(ONCE);
        isDown.set(false);

        assertThat(jobs.await(jobs.queue(1)
                        .retry(id)
                        .mergeWith(jobs.queue(2).retry(id))
                        .collectList()))
                .contains(true);
        jobs.settle(1);

        assertThat(jobs.done).containsExactly("mail");
        assertThat(jobs.runs)
                .extracting(run -> run.job().id(), run -> run.job().attempt())
                .containsExactly(tuple(id, 1), tuple(id, 1));
        assertThat(jobs.await(jobs.queue(0).retry(id))).isFalse();
    }

    @Test
    void dropDeletesOnlyDeadLettersAndCancelOnlyOtherJobs() {
        String dead = deadLetter(ONCE);
        String delayed =
                jobs.await(jobs.queue(0).enqueue("later", JobOptions.defaults().withDelay(Duration.ofDays(1))));

        assertThat(jobs.await(jobs.queue(2).cancel(dead))).isFalse();
        assertThat(jobs.await(jobs.queue(2).drop(delayed))).isFalse();
        assertThat(jobs.await(jobs.queue(2).drop(dead))).isTrue();

        jobs.cluster.advance(Duration.ofSeconds(1));
        assertThat(jobs.queue(1).stats())
                .extracting(QueueStats::dead, QueueStats::delayed)
                .containsExactly(0L, 1L);
    }

    @Test
    void enqueuingTheIdOfADeadLetterReplacesIt() {
        String id = deadLetter(ONCE);
        isDown.set(false);

        jobs.await(jobs.queue(2).enqueue("again", JobOptions.defaults().withId(id)));
        jobs.settle(2);

        assertThat(jobs.done).containsExactly("again");
        assertThat(jobs.cluster.node(0).queueStats()).isEmpty();
    }

    @Test
    void aDeadLetterExpiresAlsoWithoutItsOwner() {
        deadLetter(ONCE.withDeadLetterRetention(Duration.ofMinutes(2)));
        jobs.cluster.crash(0);

        jobs.cluster.advance(Duration.ofMinutes(1));
        assertThat(jobs.queue(2).stats().dead()).isOne();
        jobs.cluster.advance(Duration.ofMinutes(1));
        assertThat(jobs.cluster.node(2).queueStats()).isEmpty();
    }

    @Test
    void aClockThatJumpsAheadExpiresNoDeadLetter() {
        deadLetter(ONCE);

        jobs.cluster.faults().clock(2, Duration.ofDays(30));
        jobs.cluster.advance(Duration.ofSeconds(30));

        assertThat(jobs.queue(0).stats().dead()).isOne();
    }

    @Test
    void theErrorNamesTheRootCause() {
        jobs.work(
                job -> Mono.error(new RuntimeException("Mail failed", new Exception(new ConnectException("refused")))),
                1);

        jobs.await(jobs.queue(0, ONCE).enqueue("mail"));
        jobs.settle(0);

        assertThat(jobs.await(jobs.queue(0).deadJobs().single()).error())
                .isEqualTo("RuntimeException: Mail failed; caused by ConnectException: refused");
    }

    private String deadLetter(QueueOptions<String> options) {
        workUnlessDown(1);
        String id = jobs.await(jobs.queue(0, options).enqueue("mail"));
        jobs.settle(0);
        return id;
    }
}
