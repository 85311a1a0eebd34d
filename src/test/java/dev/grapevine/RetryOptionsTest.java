package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.NonRetryableException;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.Unhandled;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@NullMarked
@Tag("ci")
class RetryOptionsTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration HOUR = Duration.ofHours(1);

    private final SubscriberOptions defaults = SubscriberOptions.defaults();

    @Test
    void theOrderOfTheCallsDoesNotMatter() {
        SubscriberOptions options =
                defaults.withBackoff(SECOND, MINUTE).withMaxAttempts(3).withMaxRetryTime(HOUR);

        assertThat(options)
                .usingRecursiveComparison()
                .isEqualTo(defaults.withMaxRetryTime(HOUR).withMaxAttempts(3).withBackoff(SECOND, MINUTE))
                .isEqualTo(defaults.withBackoff(HOUR, HOUR)
                        .withMaxRetryTime(HOUR)
                        .withBackoff(SECOND, MINUTE)
                        .withMaxAttempts(3));
        assertThat(options)
                .returns(SECOND, SubscriberOptions::minBackoff)
                .returns(MINUTE, SubscriberOptions::maxBackoff)
                .returns(3, SubscriberOptions::maxAttempts)
                .returns(HOUR, SubscriberOptions::maxRetryTime);
    }

    @ParameterizedTest
    @CsvSource({"PT-1S, PT1S, 1", "PT2S, PT1S, 1", "PT0S, PT0S, 0"})
    void topicsAndQueuesRejectTheSameValuesWithTheSameMessage(Duration min, Duration max, int attempts) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> QueueOptions.defaults().withBackoff(min, max).withMaxAttempts(attempts))
                .satisfies(ofQueue -> assertThatIllegalArgumentException()
                        .isThrownBy(() -> defaults.withBackoff(min, max).withMaxAttempts(attempts))
                        .withMessage(ofQueue.getMessage()));
    }

    @Test
    void aNegativeRetryTimeIsRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> defaults.withMaxRetryTime(SECOND.negated()))
                .withMessageContaining("maxRetryTime");
    }

    @Test
    void aBackoffThatCannotGrowIsRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> defaults.withBackoff(Duration.ZERO, MINUTE))
                .withMessageContaining("never doubles");
    }

    @Test
    void aLongBackoffGetsAllItsAttemptsByDefault() {
        assertThat(attempts(defaults.withBackoff(MINUTE.multipliedBy(10), MINUTE.multipliedBy(10))
                        .withMaxAttempts(3)))
                .isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({"3, PT1H, 3", "100, PT0S, 1", "100, PT4M30S, 5", "20, PT1H, 20"})
    void aMessageIsGivenUpAtWhicheverLimitComesFirst(int maxAttempts, Duration maxRetryTime, int expected) {
        assertThat(attempts(defaults.withBackoff(MINUTE, MINUTE)
                        .withMaxAttempts(maxAttempts)
                        .withMaxRetryTime(maxRetryTime)))
                .isEqualTo(expected);
    }

    @Test
    @Tag("full")
    void aRetryTimeAloneIsNotCutShortByTheDefaultAttempts() {
        Duration time = Duration.ofSeconds(20 * 60 + 30);

        assertThat(attempts(defaults.withBackoff(MINUTE, MINUTE).withMaxRetryTime(time)))
                .isEqualTo(21);
        assertThat(attempts(defaults.withMaxRetryTime(time).withBackoff(MINUTE, MINUTE)))
                .isEqualTo(21);
    }

    @Test
    void tenChosenAttemptsStillApplyBesideARetryTime() {
        assertThat(attempts(defaults.withMaxAttempts(10).withMaxRetryTime(HOUR)))
                .isEqualTo(10);
    }

    @Test
    void aNonRetryableFailureIsNotRetried() {
        assertThat(attempts(defaults, new NonRetryableException("invalid"))).isEqualTo(1);
        assertThat(attempts(defaults, new CompletionException(new NonRetryableException("invalid"))))
                .isEqualTo(1);
    }

    private static int attempts(SubscriberOptions options) {
        return attempts(options, new IllegalStateException("unavailable"));
    }

    private static int attempts(SubscriberOptions options, Throwable failure) {
        SimulatedCluster cluster = SimulatedCluster.builder().members(1).start();
        cluster.awaitMembership(MINUTE);
        Topic<String> topic = cluster.node(0).topic("t", Codecs.utf8());
        AtomicInteger attempts = new AtomicInteger();
        Flux<Unhandled<String>> givenUp = topic.with(options)
                .handle(message -> Mono.fromRunnable(attempts::incrementAndGet).then(Mono.error(failure)));

        assertThat(cluster.await(
                        givenUp.next()
                                .mergeWith(topic.publish("x").then(Mono.empty()))
                                .single(),
                        HOUR))
                .returns(failure, Unhandled::error);

        return attempts.get();
    }
}
