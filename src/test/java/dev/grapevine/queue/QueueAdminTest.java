package dev.grapevine.queue;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.JobInfo.State;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Member 0 enqueues, member 1 works, and member 2 never opens the queue. */
@NullMarked
@Tag("ci")
class QueueAdminTest {

    private static final QueueOptions<String> ONCE =
            QueueOptions.<String>defaults().withMaxAttempts(1);

    private static final QueueOptions<String> HOURLY = ONCE.withMaxAttempts(2).withBackoff(ofHours(1), ofHours(1));

    private final JobCluster jobs = new JobCluster(3);
    private final QueueAdmin admin = jobs.cluster.node(2).queueAdmin("mails");
    private final AtomicBoolean isDown = new AtomicBoolean(true);

    private List<JobInfo> list(State state) {
        return jobs.await(admin.jobs(state));
    }

    private void enqueue(String id, QueueOptions<String> options, JobOptions jobOptions) {
        jobs.await(jobs.queue(0, options).enqueue("to " + id, jobOptions.withId(id)));
    }

    private void kill(int count) {
        jobs.work(job -> isDown.get() ? Mono.error(new IllegalStateException("database down")) : Mono.empty(), 1);
        jobs.await(jobs.queue(0, ONCE)
                .enqueueAll(Flux.range(0, count).map(String::valueOf))
                .count());
        jobs.settle(0);
    }

    @Test
    void eachJobIsListedInExactlyOneState() {
        jobs.work(
                job -> job.value().equals("to slow") ? Mono.never() : Mono.error(new IllegalStateException("down")), 1);
        QueueOptions<String> keyed = ONCE.withKey(job -> "same");
        enqueue("slow", keyed, JobOptions.defaults());
        enqueue("behind", keyed, JobOptions.defaults());
        enqueue("later", ONCE, JobOptions.defaults().withDelay(ofHours(1)));
        enqueue("again", ONCE.withMaxAttempts(2).withBackoff(ofHours(1), ofHours(1)), JobOptions.defaults());
        enqueue("dead", ONCE, JobOptions.defaults());
        jobs.await(jobs.cluster.node(0).queue("mailsx", Codecs.utf8()).enqueue("of another queue"));
        jobs.cluster.advance(ofSeconds(3));

        assertThat(List.of(State.values()))
                .flatMap(state -> list(state).stream()
                        .map(job -> tuple(
                                state,
                                job.id(),
                                job.attempts(),
                                job.error(),
                                job.payload().utf8()))
                        .toList())
                .containsExactly(
                        tuple(State.WAITING, "behind", 0, "", "to behind"),
                        tuple(State.RUNNING, "slow", 1, "", "to slow"),
                        tuple(State.DELAYED, "later", 0, "", "to later"),
                        tuple(State.RETRYING, "again", 1, "IllegalStateException: down", "to again"),
                        tuple(State.DEAD, "dead", 1, "IllegalStateException: down", "to dead"));
        assertThat(list(State.RUNNING).get(0).worker())
                .contains(jobs.cluster.node(1).self());
        assertThat(list(State.DELAYED).get(0).time())
                .isAfter(list(State.DEAD).get(0).time().plusSeconds(3_590));
        assertThat(admin.workers()).containsExactly(jobs.cluster.node(1).self());
    }

    @Test
    void theJobOfACrashedWorkerIsListedAsWaiting() {
        jobs.work(job -> Mono.never(), 1);
        enqueue("slow", QueueOptions.defaults(), JobOptions.defaults());
        jobs.cluster.advance(ofSeconds(3));
        assertThat(list(State.RUNNING)).hasSize(1);

        jobs.cluster.crash(1);
        jobs.cluster.advance(ofSeconds(60));

        assertThat(list(State.RUNNING)).isEmpty();
        assertThat(list(State.WAITING)).extracting(JobInfo::id).containsExactly("slow");
    }

    @Test
    void aJobCountsAsFailingFromItsThirdFailureUntilItIsDead() {
        jobs.work(job -> Mono.error(new IllegalStateException("down")), 1);
        enqueue("mail", ONCE.withMaxAttempts(4).withBackoff(ofSeconds(10), ofSeconds(10)), JobOptions.defaults());

        for (int attempts : new int[] {1, 2, 3, 4}) {
            jobs.until(() -> jobs.runs.size() == attempts);
            jobs.cluster.advance(ofSeconds(1));
            assertThat(jobs.cluster.node(2).queueStats().get(0).failing()).isEqualTo(attempts == 3 ? 1 : 0);
        }
    }

    @Test
    void aLongErrorIsShortenedUntilTheJobIsDead() {
        jobs.work(job -> Mono.error(new IllegalStateException("x".repeat(300))), 1);
        enqueue("mail", ONCE.withMaxAttempts(2).withBackoff(ofSeconds(10), ofSeconds(10)), JobOptions.defaults());
        jobs.cluster.advance(ofSeconds(1));
        assertThat(list(State.RETRYING).get(0).error()).hasSize(120).endsWith("...");

        jobs.settle(0);

        assertThat(list(State.DEAD).get(0).error()).endsWith("x".repeat(300));
    }

    @Test
    void aShortenedErrorKeepsTheRootCause() {
        jobs.work(job -> Mono.error(new IllegalStateException("x".repeat(300), new UnknownHostException("smtp"))), 1);
        enqueue("mail", HOURLY, JobOptions.defaults());
        jobs.cluster.advance(ofSeconds(1));

        assertThat(list(State.RETRYING).get(0).error())
                .hasSize(120)
                .startsWith("IllegalStateException: xxx")
                .endsWith("...; caused by UnknownHostException: smtp");
    }

    @Test
    void runNowEndsABackoffAndKeepsTheAttemptsAndTheOrderOfTheKey() {
        jobs.work(job -> isDown.get() ? Mono.error(new IllegalStateException("down")) : Mono.empty(), 1);
        enqueue("first", HOURLY.withKey(job -> "same"), JobOptions.defaults());
        enqueue("second", HOURLY.withKey(job -> "same"), JobOptions.defaults());
        jobs.cluster.advance(ofSeconds(1));
        isDown.set(false);

        assertThat(jobs.await(admin.runNow("second"))).isFalse();
        assertThat(jobs.await(admin.runNow("first"))).isTrue();
        jobs.cluster.advance(ofSeconds(1));

        assertThat(jobs.runs)
                .extracting(run -> run.job().value() + " " + run.job().attempt())
                .containsExactly("to first 1", "to first 2", "to second 1");
    }

    @Test
    void runNowStartsADelayedJobAfterTheDueJobsOfItsKeyAndBeforeTheDelayedOnes() {
        QueueOptions<String> keyed = ONCE.withKey(job -> "same");
        jobs.work(ofSeconds(5), 1);
        enqueue("soon", keyed, JobOptions.defaults().withDelay(ofHours(1)));
        enqueue("late", keyed, JobOptions.defaults().withDelay(ofHours(2)));
        enqueue("running", keyed, JobOptions.defaults());
        enqueue("due", keyed, JobOptions.defaults());

        assertThat(jobs.await(admin.runNow("late"))).isTrue();
        enqueue("next", keyed, JobOptions.defaults());
        jobs.cluster.advance(ofSeconds(12));
        assertThat(jobs.started()).containsExactly("to running", "to due", "to late");

        jobs.cluster.advance(ofSeconds(30));
        assertThat(jobs.done).containsExactly("to running", "to due", "to late", "to next");
        assertThat(list(State.DELAYED)).extracting(JobInfo::id).containsExactly("soon");
    }

    @Test
    void runNowStartsAJobWhoseEnqueuerHasCrashed() {
        jobs.work(job -> Mono.empty(), 1, 2);
        enqueue("later", ONCE, JobOptions.defaults().withDelay(ofHours(1)));
        jobs.cluster.crash(0);
        jobs.cluster.advance(ofSeconds(30));

        assertThat(jobs.await(admin.runNow("later"))).isTrue();
        jobs.cluster.advance(ofSeconds(10));

        assertThat(jobs.started()).containsExactly("to later");
    }

    @Test
    void runNowOnAllMembersAroundTheDueTimeRunsEachJobOnce() {
        jobs.work(ofMillis(20), 0, 1, 2);
        for (int lead = 0; lead < 40; lead++) {
            String id = "job-" + lead;
            enqueue(
                    id,
                    lead % 2 == 0 ? ONCE : ONCE.withKey(job -> "same"),
                    JobOptions.defaults().withDelay(ofSeconds(1)));
            jobs.cluster.advance(ofMillis(1_000 - lead));
            jobs.await(Flux.range(0, 3)
                    .flatMap(member ->
                            jobs.cluster.node(member).queueAdmin("mails").runNow(id))
                    .count());
        }
        jobs.settle(0);

        assertThat(jobs.started()).hasSize(40).doesNotHaveDuplicates();
    }

    @Test
    void runNowLeavesDeadAndUnknownJobsAlone() {
        kill(1);

        assertThat(jobs.await(admin.runNow(list(State.DEAD).get(0).id()))).isFalse();
        assertThat(jobs.await(admin.runNow("unknown"))).isFalse();
        assertThat(list(State.DEAD)).hasSize(1);
    }

    @Test
    void aJobIsListedWithItsStateEvenIfAnotherIdExtendsItsOwn() {
        jobs.work(job -> Mono.error(new IllegalStateException("down")), 1);
        enqueue("a", ONCE, JobOptions.defaults());
        enqueue("ab", ONCE, JobOptions.defaults().withDelay(ofHours(1)));
        enqueue("a\0b", ONCE, JobOptions.defaults().withDelay(ofHours(2)));
        jobs.cluster.advance(ofSeconds(1));

        assertThat(list(State.DEAD)).extracting(JobInfo::id).containsExactly("a");
        assertThat(list(State.DELAYED)).extracting(JobInfo::id).containsExactly("ab", "a\0b");
    }

    @Test
    void jobsAreSortedByDueTime() {
        enqueue("a", ONCE, JobOptions.defaults().withDelay(ofHours(3)));
        enqueue("b", ONCE, JobOptions.defaults().withDelay(ofHours(1)));
        enqueue("c", ONCE, JobOptions.defaults().withDelay(ofHours(2)));
        enqueue("b", ONCE, JobOptions.defaults()); // a duplicate
        jobs.cluster.advance(ofSeconds(1));

        assertThat(list(State.DELAYED)).extracting(JobInfo::id).containsExactly("b", "c", "a");
        assertThat(list(State.WAITING)).isEmpty();
    }

    @Test
    void singleJobsAreRetriedDroppedAndCancelled() {
        kill(2);
        List<JobInfo> dead = list(State.DEAD);
        enqueue("later", ONCE, JobOptions.defaults().withDelay(ofHours(1)));
        isDown.set(false);

        assertThat(jobs.await(admin.cancel(dead.get(0).id()))).isFalse();
        assertThat(jobs.await(admin.drop("later"))).isFalse();
        assertThat(jobs.await(admin.retry(dead.get(0).id()))).isTrue();
        assertThat(jobs.await(admin.drop(dead.get(1).id()))).isTrue();
        assertThat(jobs.await(admin.cancel("later"))).isTrue();
        jobs.settle(0);

        assertThat(jobs.done).containsExactly(dead.get(0).payload().utf8());
        assertThat(jobs.cluster.node(0).queueStats()).isEmpty();
    }

    @Test
    void retryAllRunsEachDeadJobOnceEvenIfItDiesAgain() {
        kill(600);

        assertThat(jobs.await(admin.retryAll())).isEqualTo(600);
        jobs.settle(0);
        assertThat(jobs.runs).hasSize(1_200);

        isDown.set(false);
        assertThat(jobs.await(admin.retryAll())).isEqualTo(600);
        jobs.settle(0);
        assertThat(jobs.done).hasSize(600).doesNotHaveDuplicates();
    }

    @Test
    void dropAllLeavesTheJobsThatAreNotDead() {
        kill(600);
        enqueue("later", ONCE, JobOptions.defaults().withDelay(ofHours(1)));

        assertThat(jobs.await(admin.dropAll())).isEqualTo(600);

        assertThat(jobs.queue(0).stats().dead()).isZero();
        assertThat(jobs.queue(0).stats().delayed()).isOne();
        assertThat(jobs.await(admin.dropAll())).isZero();
    }
}
