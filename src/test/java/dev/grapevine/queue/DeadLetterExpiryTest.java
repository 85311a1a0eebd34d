package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@NullMarked
@Tag("ci")
class DeadLetterExpiryTest {

    private static final String LOG = "dev.grapevine.runtime.call.ExpiryLog";
    private static final Duration RETENTION = Duration.ofMinutes(2);
    private static final QueueOptions<String> OPTIONS =
            QueueOptions.<String>defaults().withMaxAttempts(1).withDeadLetterRetention(RETENTION);

    /** The member that reported each expiry. */
    private final List<Integer> expired = new ArrayList<>();

    private final JobCluster jobs = new JobCluster(
            3, builder -> builder.storage(SyncPolicy.ALWAYS).observers(member -> new GrapevineObserver() {
                @Override
                public void deadLetterExpired(String queue) {
                    expired.add(member);
                }
            }));

    private List<String> deadLetters(int count) {
        IllegalStateException failure = new IllegalStateException("cannot send private text");
        jobs.work(job -> Mono.error(failure), 1);
        List<String> ids = new ArrayList<>();
        jobs.await(jobs.queue(0, OPTIONS)
                .enqueueAll(Flux.range(0, count).map(i -> "private text"))
                .doOnNext(ids::add)
                .then());
        jobs.settle(0);
        return ids;
    }

    private List<String> logOfTheRetention() {
        return LogLines.of(LOG, () -> jobs.cluster.advance(RETENTION));
    }

    private static int count(List<String> log) {
        return Pattern.compile("count: (\\d+)")
                .matcher(String.join("\n", log))
                .results()
                .mapToInt(line -> Integer.parseInt(line.group(1)))
                .sum();
    }

    @Test
    void oneMemberLogsAndCountsAnExpiredLetterWithoutItsPayloadOrError() {
        String id = deadLetters(1).get(0);

        assertThat(logOfTheRetention())
                .singleElement()
                .asString()
                .endsWith("deleted expired dead letters of queue 'mails' (count: 1): " + id)
                .doesNotContain("private");
        assertThat(expired).hasSize(1);
        assertThat(jobs.cluster.node(2).queueStats()).isEmpty();
    }

    @Test
    void manyLettersTakeFewLinesThatAddUp() {
        int letters = Boolean.getBoolean("grapevine.full") ? 20_000 : 2_000;
        deadLetters(letters);

        List<String> log = logOfTheRetention();

        assertThat(log).hasSizeLessThan(5).allMatch(line -> line.length() < 1_000);
        assertThat(count(log)).isEqualTo(letters);
        assertThat(expired).hasSize(letters);
    }

    @Test
    void aStopLogsTheLettersThatAwaitTheirLine() {
        deadLetters(200);

        List<String> log = LogLines.of(LOG, () -> {
            jobs.until(() -> expired.size() == 200);
            jobs.stop(expired.get(0));
        });

        assertThat(count(log)).isEqualTo(200);
    }

    @Test
    void lettersThatExpireWhileAllMembersAreDownAreCountedOnce() {
        deadLetters(100);
        List.of(0, 1, 2).forEach(jobs.cluster::crash);
        jobs.cluster.advance(Duration.ofHours(1));

        List.of(0, 1, 2).forEach(jobs.cluster::restart);

        assertThat(count(logOfTheRetention())).isEqualTo(100);
        assertThat(expired).hasSize(100);
    }

    @Test
    void droppingOrRetryingALetterIsNoExpiryAndReplacingOneIsLogged() {
        List<String> ids = deadLetters(3);
        JobOptions later = JobOptions.defaults().withId(ids.get(2)).withDelay(Duration.ofHours(1));

        List<String> log = LogLines.withInfo("dev.grapevine.runtime.call.JobReporter", () -> {
            jobs.await(jobs.queue(0).drop(ids.get(0)));
            jobs.await(jobs.queue(0).retry(ids.get(1)));
            jobs.await(jobs.queue(0).enqueue("again", later));
        });

        assertThat(log)
                .filteredOn(line -> line.contains("has replaced"))
                .singleElement()
                .asString()
                .contains(ids.get(2) + " of queue 'mails'");
        assertThat(expired).isEmpty();
    }
}
