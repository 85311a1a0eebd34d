package dev.grapevine.limit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Grapevine;
import dev.grapevine.limit.RateLimiter.Verdict;
import dev.grapevine.micrometer.MicrometerObserver;
import dev.grapevine.simulation.SimulatedCluster;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.test.StepVerifier;

/** The arithmetic of a limit, on one member, where no time passes during a call. */
@NullMarked
class RateLimiterTest {

    private final MicrometerObserver observer = new MicrometerObserver();
    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(1).observers(index -> observer).start();

    RateLimiterTest() {
        cluster.awaitMembership(ofSeconds(10));
    }

    private RateLimiter open(RateLimit limit) {
        return cluster.node(0).rateLimiter("api", limit);
    }

    private Verdict attempt(RateLimiter limiter, String key, long permits) {
        return Objects.requireNonNull(cluster.await(limiter.tryAcquire(key, permits), ofSeconds(1)));
    }

    @Test
    void aVerdictHasTheRemainingPermitsAndTheTimeUntilTheNext() {
        RateLimiter limiter = open(RateLimit.of(2, ofSeconds(10)));

        assertThat(attempt(limiter, "ann", 1)).isEqualTo(new Verdict(true, 1, Duration.ZERO));
        assertThat(attempt(limiter, "ann", 1)).isEqualTo(new Verdict(true, 0, ofSeconds(5)));
        cluster.advance(ofMillis(3_500));
        Verdict refused = attempt(limiter, "ann", 1);
        assertThat(refused).isEqualTo(new Verdict(false, 0, ofMillis(1_500)));
        assertThat(refused.retryAfterSeconds()).isEqualTo(2);
        assertThat(attempt(limiter, "bob", 1).isGranted()).isTrue();
        cluster.advance(refused.retryAfter());
        assertThat(attempt(limiter, "ann", 1).isGranted()).isTrue();
    }

    @Test
    void anIdleKeySavesNoMoreThanTheBurst() {
        RateLimiter limiter = open(RateLimit.of(1, ofSeconds(1)).withBurst(5));
        attempt(limiter, "ann", 5);
        cluster.advance(ofSeconds(60));

        assertThat(attempt(limiter, "ann", 3)).isEqualTo(new Verdict(true, 2, ofSeconds(1)));
        assertThat(attempt(limiter, "ann", 3)).isEqualTo(new Verdict(false, 2, ofSeconds(1)));
        assertThat(attempt(limiter, "ann", 2).isGranted()).isTrue();
    }

    @Test
    void aPeriodThatThePermitsDoNotDivideStillGrantsThemAll() {
        assertThat(attempt(open(RateLimit.of(7, ofSeconds(1))), "ann", 7).isGranted())
                .isTrue();
    }

    @Test
    void aWindowOpensWithItsFirstCallAndRefillsAllAtOnce() {
        RateLimiter limiter = open(RateLimit.perWindow(5, Duration.ofMinutes(10)));
        cluster.advance(ofSeconds(100));

        assertThat(attempt(limiter, "ann", 3)).isEqualTo(new Verdict(true, 2, Duration.ofMinutes(10)));
        cluster.advance(ofSeconds(400));
        assertThat(attempt(limiter, "ann", 3)).isEqualTo(new Verdict(false, 2, ofSeconds(200)));
        assertThat(attempt(limiter, "ann", 1)).isEqualTo(new Verdict(true, 1, Duration.ZERO));
        assertThat(attempt(limiter, "ann", 1)).isEqualTo(new Verdict(true, 0, ofSeconds(200)));
        cluster.advance(ofSeconds(199));
        assertThat(attempt(limiter, "ann", 1)).isEqualTo(new Verdict(false, 0, ofSeconds(1)));
        cluster.advance(ofSeconds(1));
        assertThat(attempt(limiter, "ann", 5)).isEqualTo(new Verdict(true, 0, Duration.ofMinutes(10)));
        cluster.await(limiter.reset("ann"), ofSeconds(1));
        assertThat(attempt(limiter, "ann", 1)).isEqualTo(new Verdict(true, 4, Duration.ZERO));
    }

    @Test
    void peekTakesNoPermitAndOpensNoWindow() {
        for (RateLimit limit : List.of(RateLimit.of(1, ofSeconds(10)), RateLimit.perWindow(1, ofSeconds(10)))) {
            RateLimiter limiter = open(limit);

            assertThat(cluster.await(limiter.peek("ann"), ofSeconds(1))).isEqualTo(new Verdict(true, 1, Duration.ZERO));
            cluster.advance(ofSeconds(4));
            assertThat(attempt(limiter, "ann", 1).isGranted()).isTrue();
            assertThat(cluster.await(limiter.peek("ann"), ofSeconds(1)))
                    .isEqualTo(new Verdict(false, 0, ofSeconds(10)));
        }
    }

    @Test
    void aWindowDiffersFromATokenBucketAndHasNoBurstOfItsOwn() {
        RateLimit window = RateLimit.perWindow(5, ofSeconds(1));

        assertThat(window).isNotEqualTo(RateLimit.of(5, ofSeconds(1))).hasToString("5 per window of PT1S");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> window.withBurst(2))
                .withMessageContaining("window");
    }

    @Test
    void aResetRefillsTheBucket() {
        RateLimiter limiter = open(RateLimit.of(2, ofHours(1)));
        attempt(limiter, "ann", 2);

        cluster.await(limiter.reset("ann"), ofSeconds(1));

        assertThat(attempt(limiter, "ann", 2).isGranted()).isTrue();
    }

    @Test
    void alternatingBetweenAnOldAndANewLimitGrantsEachOnce() {
        RateLimiter old = open(RateLimit.of(100, ofHours(1)));
        RateLimiter changed = open(RateLimit.of(10, ofSeconds(60)));
        int granted = 0;

        for (int i = 0; i < 600; i++) {
            granted += attempt(i % 2 == 0 ? old : changed, "ann", 1).isGranted() ? 1 : 0;
        }

        assertThat(granted).isEqualTo(110);
    }

    @Test
    void namesAndKeysDoNotRunTogether() {
        RateLimit once = RateLimit.of(1, ofHours(1));
        attempt(cluster.node(0).rateLimiter("a", once), "bc", 1);

        assertThat(attempt(cluster.node(0).rateLimiter("ab", once), "c", 1).isGranted())
                .isTrue();
    }

    @Test
    void verdictsAreCountedByLimiter() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        observer.bindTo(registry);
        RateLimiter limiter = open(RateLimit.of(1, ofHours(1)));

        for (int i = 0; i < 3; i++) {
            attempt(limiter, "ann", 1);
        }

        assertThat(registry.get("grapevine.limits.attempts")
                        .tags("limiter", "api", "outcome", "granted")
                        .functionCounter()
                        .count())
                .isEqualTo(1);
        assertThat(registry.get("grapevine.limits.attempts")
                        .tags("limiter", "api", "outcome", "refused")
                        .functionCounter()
                        .count())
                .isEqualTo(2);
    }

    @Test
    void aNodeLimitsLocallyBeforeItStartsAndAfterItStops() {
        Grapevine node = Grapevine.builder("unstarted").build();
        RateLimiter limiter = node.rateLimiter("api", RateLimit.of(1, ofHours(1)));

        StepVerifier.create(limiter.tryAcquire("ann").map(Verdict::isGranted))
                .expectNext(true)
                .verifyComplete();
        node.close();
        StepVerifier.create(limiter.tryAcquire("ann").map(Verdict::isGranted))
                .expectNext(false)
                .verifyComplete();
    }

    @Test
    void argumentsOutOfRangeAreNamed() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RateLimit.of(0, ofSeconds(1)))
                .withMessageStartingWith("permits");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RateLimit.of(1, Duration.ZERO))
                .withMessageStartingWith("period");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RateLimit.of(1, ofSeconds(Long.MAX_VALUE)))
                .withMessageStartingWith("period");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RateLimit.of(1, ofHours(1)).withBurst(Long.MAX_VALUE))
                .withMessageStartingWith("burst");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> open(RateLimit.of(5, ofHours(1))).tryAcquire("ann", 6))
                .withMessage("permits must be at most 5, but was 6");
    }
}
