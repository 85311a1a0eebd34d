package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.jobs.JobFormat;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** A cancelled job holds its key until it has ended. Member 0 owns the first job, and member 1 runs it. */
@Tag("ci")
class CancelledJobTest {

    private static final Duration LONG = Duration.ofSeconds(15);
    private static final JobOptions NAMED = JobOptions.defaults().withId("document");

    private final JobCluster jobs = new JobCluster(4);

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 2", "1, 1", "2, 2", "2, 3"})
    void itsReplacementStartsWhenItEnds(int canceller, int sender) {
        startFirst(jobs.sleep(LONG));

        assertThat(jobs.await(keyed(canceller).cancel("document"))).isTrue();
        assertThat(keyed(canceller).stats().waiting()).isZero();
        jobs.await(keyed(sender).enqueue("second", NAMED));

        assertSecondStartsAfter(LONG);
    }

    @Test
    void aJobThatAlreadyWaitsStartsWhenItFails() {
        startFirst(jobs.sleep(LONG).then(Mono.error(new IllegalStateException("bug"))));
        jobs.await(keyed(3).enqueue("second"));

        jobs.await(keyed(2).cancel("document"));

        assertSecondStartsAfter(LONG);
    }

    @Test
    void aHandlerThatReplacesItsOwnJobFinishesFirst() {
        startFirst(keyed(1).enqueue("second", NAMED).then(jobs.sleep(LONG)));

        assertSecondStartsAfter(LONG);
    }

    @ParameterizedTest
    @ValueSource(strings = {"owner stops", "owner crashes", "worker stops"})
    void itHoldsItsKeyWhileMembersChange(String event) {
        startFirst(jobs.sleep(LONG));
        jobs.await(keyed(2).cancel("document").then(keyed(2).enqueue("second", NAMED)));

        switch (event) {
            case "owner stops" -> jobs.cluster.stop(0);
            case "owner crashes" -> jobs.cluster.crash(0);
            default -> jobs.cluster.stop(1);
        }

        assertSecondStartsAfter(LONG);
    }

    @Test
    void itsKeyIsFreeOnceItsOwnerAndWorkerAreLost() {
        startFirst(Mono.never());
        jobs.await(keyed(2).cancel("document").then(keyed(2).enqueue("second", NAMED)));

        jobs.cluster.crash(0);
        jobs.cluster.crash(1);
        jobs.cluster.advance(Duration.ofSeconds(30));

        assertThat(jobs.done).containsExactly("second");
    }

    @Test
    void cancelledJobsBehindARunningOneLeaveNothingInTheStore() {
        startFirst(Mono.never());

        for (int i = 0; i < 10; i++) {
            jobs.await(keyed(2).enqueue("later").flatMap(keyed(3)::cancel));
        }
        jobs.cluster.advance(Duration.ofSeconds(1));

        assertThat(storedEntries()).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theStoreEndsEmptyAfterTheOwnerHasGone(boolean crashes) {
        startFirst(jobs.sleep(LONG));
        jobs.await(keyed(0).enqueue("second").then(keyed(2).cancel("document")));
        JobOptions shared = JobOptions.defaults().withId("shared").withDelay(LONG);
        jobs.await(Mono.when(keyed(0).enqueue("third", shared), keyed(2).enqueue("third", shared)));

        if (crashes) {
            jobs.cluster.crash(0);
        } else {
            jobs.stop(0);
        }
        jobs.until(() -> storedEntries() == 0);

        assertThat(jobs.done).containsExactly("first", "second", "third");
    }

    private void startFirst(Mono<?> handler) {
        jobs.work(job -> job.value().equals("first") ? handler : Mono.empty(), 1);
        jobs.await(keyed(0).enqueue("first", NAMED));
        jobs.until(() -> !jobs.runs.isEmpty());
        jobs.work(Duration.ZERO, 3);
    }

    private void assertSecondStartsAfter(Duration time) {
        jobs.settle(2);
        assertThat(jobs.started()).containsExactly("first", "second");
        assertThat(jobs.runs.get(1).at().minus(jobs.runs.get(0).at())).isBetween(time, time.plusSeconds(1));
        assertThat(keyed(2).stats().dead()).isZero();
    }

    private int storedEntries() {
        return jobs.cluster
                .node(2)
                .map(JobFormat.STORE, Codecs.bytes(), Codecs.bytes())
                .size();
    }

    private WorkQueue<String> keyed(int member) {
        return jobs.queue(member, QueueOptions.<String>defaults().withKey(job -> "key"));
    }
}
