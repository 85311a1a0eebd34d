package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

@Tag("ci")
class FullDiskTest {

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void enqueueFailsWithTheCauseUntilADiskWorksAgain(int members) {
        JobCluster jobs = stored(members);
        IntStream.range(0, members).forEach(member -> jobs.cluster.disk(member).capacity(0));

        assertThatThrownBy(() -> jobs.await(jobs.queue(0).enqueue("unconfirmed")))
                .isInstanceOf(StorageException.class)
                .hasMessageContainingAll("may take effect", "No space left");
        assertThatThrownBy(() -> jobs.await(jobs.queue(0).prepare("refused", JobOptions.defaults())))
                .isInstanceOf(StorageException.class)
                .hasMessageContainingAll("was not enqueued", "No space left");
        assertThatThrownBy(() -> jobs.await(
                        jobs.queue(0).enqueueAll(Flux.just("refused")).then()))
                .isInstanceOf(StorageException.class);

        jobs.cluster.disk(members - 1).capacity(Long.MAX_VALUE);
        jobs.cluster.advance(Duration.ofSeconds(32));
        jobs.await(jobs.queue(0).enqueue("accepted"));
        jobs.work(Duration.ZERO, 0);
        jobs.settle(0);

        assertThat(jobs.done).containsExactly("unconfirmed", "accepted");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void underSyncAlwaysEnqueueFailsPromptlyUntilTheOwnDiskWorksAgain(int members) {
        JobCluster jobs = new JobCluster(members, builder -> builder.storage(SyncPolicy.ALWAYS));
        String cancelled = jobs.await(jobs.queue(0).enqueue("cancelled"));
        jobs.cluster.disk(0).capacity(0);
        Duration start = jobs.cluster.time();

        assertThatThrownBy(() -> jobs.await(jobs.queue(0).enqueue("unconfirmed")))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("No space left");
        assertThatThrownBy(() -> jobs.await(jobs.queue(0).enqueue("refused")))
                .isInstanceOf(StorageException.class)
                .hasMessageContainingAll("was not enqueued", "No space left");
        assertThat(jobs.cluster.time().minus(start)).isLessThan(Duration.ofSeconds(1));
        assertThatThrownBy(() -> jobs.await(jobs.queue(0).cancel(cancelled))).isInstanceOf(StorageException.class);

        jobs.cluster.disk(0).capacity(Long.MAX_VALUE);
        jobs.cluster.advance(Duration.ofSeconds(32));
        jobs.await(jobs.queue(0).enqueue("accepted"));
        jobs.work(Duration.ZERO, 0);
        jobs.settle(0);

        assertThat(jobs.done).contains("accepted").doesNotContain("refused");
    }

    @Test
    void aJobThatOnlyAnotherDiskTakesSurvivesAKillOfAllMembers() {
        JobCluster jobs = stored(3);
        jobs.cluster.disk(0).capacity(0);
        jobs.cluster.disk(1).capacity(0);
        jobs.cluster.disk(2).latency(Duration.ofMillis(200));

        jobs.await(jobs.queue(0).enqueue("first"));
        jobs.await(jobs.queue(0).enqueue("second"));
        IntStream.range(0, 3).forEach(jobs.cluster::crash);
        jobs.restart(2);
        jobs.work(Duration.ZERO, 2);
        jobs.settle(2);

        assertThat(jobs.done).containsExactlyInAnyOrder("first", "second");
    }

    @Test
    void aDiskDoesNotConfirmAJobThatWasLostOnItsLink() {
        JobCluster jobs = stored(3);
        jobs.cluster.disk(0).capacity(0);
        jobs.cluster.disk(1).capacity(0);
        jobs.await(jobs.queue(0).enqueue("first"));
        jobs.cluster.advance(Duration.ofSeconds(2));
        jobs.cluster.faults().forgetConnections(2);

        jobs.await(jobs.queue(0).enqueue("x".repeat(200_000)));
        IntStream.range(0, 3).forEach(jobs.cluster::crash);
        jobs.restart(2);
        jobs.work(Duration.ZERO, 2);
        jobs.settle(2);

        assertThat(jobs.done.size()).isEqualTo(2);
    }

    private static JobCluster stored(int members) {
        return new JobCluster(members, builder -> builder.storage(SyncPolicy.EVERY_SECOND));
    }
}
