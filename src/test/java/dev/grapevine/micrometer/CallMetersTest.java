package dev.grapevine.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.request.CallOutcome;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CallMetersTest {

    private final MicrometerObserver observer = new MicrometerObserver(Tags.empty(), 2);
    private final MeterRegistry registry = new SimpleMeterRegistry();

    @BeforeEach
    void bind() {
        observer.bindTo(registry);
    }

    @Test
    void requestsAreTimedByServiceAndOutcome() {
        observer.requestEnded("prices", CallOutcome.SUCCESS, 3);
        observer.requestEnded("prices", CallOutcome.SUCCESS, 4);
        observer.requestEnded("prices", CallOutcome.UNKNOWN, 100);
        observer.requestEnded("stock", CallOutcome.SUCCESS, 1_000);

        assertThat(requests("prices", "success").count()).isEqualTo(2);
        assertThat(requests("prices", "success").totalTime(TimeUnit.NANOSECONDS))
                .isEqualTo(7);
        assertThat(requests("prices", "unknown").totalTime(TimeUnit.NANOSECONDS))
                .isEqualTo(100);
        assertThat(tagValues("grapevine.requests", "outcome"))
                .containsExactlyInAnyOrder("success", "no_responder", "remote_failure", "unknown", "cancelled");
    }

    @Test
    void aJobThatNeitherSucceedsNorIsCancelledIsADeadLetter() {
        observer.jobEnded("mails", CallOutcome.SUCCESS, 1);
        observer.jobEnded("mails", CallOutcome.CANCELLED, 1);
        assertThat(count("grapevine.jobs.dead.letters", "mails")).isZero();

        observer.jobEnded("mails", CallOutcome.NO_RESPONDER, 1);
        observer.jobEnded("mails", CallOutcome.REMOTE_FAILURE, 1);
        observer.jobEnded("mails", CallOutcome.UNKNOWN, 1);
        assertThat(count("grapevine.jobs.dead.letters", "mails")).isEqualTo(3);
    }

    @Test
    void expiredDeadLettersAreCountedApartFromNewOnes() {
        observer.deadLetterExpired("mails");

        assertThat(count("grapevine.jobs.dead.letters.expired", "mails")).isOne();
        assertThat(count("grapevine.jobs.dead.letters", "mails")).isZero();
    }

    @Test
    void servicesQueuesAndTopicsEachHaveTheirOwnLimitOfNames() {
        for (String name : List.of("a", "b", "c", "d")) {
            observer.published("topic-" + name, 1);
            observer.requestEnded(name, CallOutcome.SUCCESS, 1);
            observer.jobRetried("queue-" + name);
        }

        assertThat(tagValues("grapevine.requests", "service")).containsExactlyInAnyOrder("a", "b", "other");
        assertThat(tagValues("grapevine.jobs", "queue")).containsExactlyInAnyOrder("queue-a", "queue-b", "other");
        assertThat(requests("other", "success").count()).isEqualTo(2);
        assertThat(count("grapevine.jobs.retries", "other")).isEqualTo(2);
    }

    @Test
    void theBacklogsOfQueuesBeyondTheLimitAddUp() {
        observer.jobBacklogChanged("a", 1, 300);
        observer.jobBacklogChanged("b", 2, 600);
        observer.jobBacklogChanged("c", 5, 1_500);
        observer.jobBacklogChanged("d", 20, 6_000);
        observer.jobBacklogChanged("c", 4, 1_200);
        assertThat(backlog("b")).containsExactly(2.0, 600.0);
        assertThat(backlog("other")).containsExactly(24.0, 7_200.0);

        observer.jobBacklogChanged("d", 0, 0);
        assertThat(backlog("other")).containsExactly(4.0, 1_200.0);
    }

    @Test
    void aRegistryThatIsBoundLaterHasEarlierCountsButOnlyLaterTimes() {
        observer.jobEnded("mails", CallOutcome.REMOTE_FAILURE, 1);
        MeterRegistry later = new SimpleMeterRegistry();
        observer.bindTo(later);
        observer.jobEnded("mails", CallOutcome.REMOTE_FAILURE, 10);

        Tags mails = Tags.of("queue", "mails");
        assertThat(later.get("grapevine.jobs.dead.letters")
                        .tags(mails)
                        .functionCounter()
                        .count())
                .isEqualTo(2);
        assertThat(List.of(registry, later))
                .map(each -> each.get("grapevine.jobs")
                        .tags(mails.and("outcome", "remote_failure"))
                        .timer())
                .map(timer -> timer.totalTime(TimeUnit.NANOSECONDS))
                .containsExactly(11.0, 10.0);
    }

    private Timer requests(String service, String outcome) {
        return registry.get("grapevine.requests")
                .tags("service", service, "outcome", outcome)
                .timer();
    }

    private double count(String name, String queue) {
        return registry.get(name).tag("queue", queue).functionCounter().count();
    }

    private List<Double> backlog(String queue) {
        return List.of(
                registry.get("grapevine.jobs.backlog")
                        .tag("queue", queue)
                        .gauge()
                        .value(),
                registry.get("grapevine.jobs.backlog.bytes")
                        .tag("queue", queue)
                        .gauge()
                        .value());
    }

    private List<String> tagValues(String name, String tag) {
        return registry.get(name).meters().stream()
                .map(meter -> meter.getId().getTag(tag))
                .distinct()
                .toList();
    }
}
