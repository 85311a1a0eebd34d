package dev.grapevine.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.queue.FixedStats;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StoredJobMetersTest {

    private final MockClock clock = new MockClock();
    private final MicrometerObserver observer = new MicrometerObserver(Tags.empty(), 1);
    private final MeterRegistry registry = new SimpleMeterRegistry(SimpleConfig.DEFAULT, clock);

    @BeforeEach
    void bind() {
        observer.bindTo(registry);
    }

    @Test
    void theGaugesFollowTheLatestCountsAndTheAgeGrowsBetweenReports() {
        observer.storedJobsChanged(stats("mails", 10));
        clock.add(Duration.ofSeconds(5));

        assertThat(counts("mails")).containsExactly(1.0, 2.0, 3.0, 4.0);
        assertThat(gauge("grapevine.jobs.stored.bytes", "mails")).isEqualTo(500);
        assertThat(gauge("grapevine.jobs.oldest.age", "mails")).isEqualTo(15);

        observer.storedJobsChanged(FixedStats.empty("mails"));

        assertThat(counts("mails")).containsOnly(0.0);
        assertThat(gauge("grapevine.jobs.oldest.age", "mails")).isZero();
    }

    @Test
    void queuesBeyondTheLimitAddUpAndShowTheOldestJob() {
        Stream.of(stats("mails", 90), stats("labels", 30), stats("refunds", 20)).forEach(observer::storedJobsChanged);

        assertThat(counts("other")).containsExactly(2.0, 4.0, 6.0, 8.0);
        assertThat(gauge("grapevine.jobs.oldest.age", "other")).isEqualTo(30);
    }

    @Test
    void aJobFromAClockThatIsAheadHasNoNegativeAge() {
        observer.storedJobsChanged(stats("mails", -10));

        assertThat(gauge("grapevine.jobs.oldest.age", "mails")).isZero();
    }

    private FixedStats stats(String queue, long ageSeconds) {
        Instant since = Instant.ofEpochMilli(clock.wallTime()).minusSeconds(ageSeconds);
        return new FixedStats(queue, 1, 2, 3, 4, 500, Optional.of(since));
    }

    private List<Double> counts(String queue) {
        return Stream.of("waiting", "delayed", "retrying", "dead")
                .map(state -> registry.get("grapevine.jobs.stored")
                        .tags("queue", queue, "state", state)
                        .gauge()
                        .value())
                .toList();
    }

    private double gauge(String name, String queue) {
        return registry.get(name).tag("queue", queue).gauge().value();
    }
}
