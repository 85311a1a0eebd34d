package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

/** The costs of the marks that two members without storage exchange. */
@NullMarked
class TwoMemberJobsTest {

    private static final Duration JOB = Duration.ofMillis(10);

    private final JobCluster jobs = new JobCluster(2);

    @ParameterizedTest
    @CsvSource({"1, 0", "2, 0", "150, 66", "500, 20", "500, 0"})
    void jobsThatAreEnqueuedAfterThePeerVanishedRunOnceItIsDeclaredDead(int count, int pauseMillis) {
        jobs.work(JOB, 0, 1);
        jobs.cluster.partition(Set.of(0), Set.of(1));
        jobs.cluster.stall(1, JobCluster.LIMIT);

        for (int i = 0; i < count; i++) {
            jobs.queue(0).enqueue("job " + i).subscribe();
            jobs.cluster.advance(Duration.ofMillis(pauseMillis));
        }
        jobs.until(() -> jobs.cluster.node(0).members().size() == 1);
        jobs.cluster.advance(Duration.ofSeconds(1));

        assertThat(jobs.done).hasSize(count);
        assertThat(jobs.runs).allMatch(run -> run.job().attempt() == 1);
    }

    @Test
    void singleJobsAreSharedEvenly() {
        jobs.work(JOB, 0, 1);

        for (int i = 0; i < 20; i++) {
            jobs.await(jobs.queue(0).enqueue("job " + i));
            jobs.cluster.advance(Duration.ofMillis(100));
        }

        assertThat(jobs.runs).hasSize(20).filteredOn(run -> run.member() == 1).hasSize(10);
    }

    /** The local worker alone needs 1.9 s without any delay. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    @Tag("ci")
    void aTopicThatFillsTheLinkDoesNotHoldUpLocalJobs(int publisher) {
        jobs.cluster.faults().thinLink(1, 12_500_000);
        List<String> all = jobs.enqueue(0, 3_000);
        jobs.cluster
                .node(1 - publisher)
                .topic("export", Codecs.byteArray())
                .messages()
                .subscribe();
        jobs.cluster.advance(Duration.ofSeconds(1));
        byte[] chunk = new byte[16 << 10];
        jobs.cluster
                .node(publisher)
                .topic("export", Codecs.byteArray())
                .publishAll(Flux.range(0, Integer.MAX_VALUE).map(i -> chunk))
                .subscribe();
        jobs.cluster.advance(Duration.ofMillis(500));

        jobs.work(JOB, 0, 1);
        jobs.cluster.advance(Duration.ofSeconds(3));

        assertThat(Set.copyOf(jobs.done)).hasSameSizeAs(all);
    }
}
