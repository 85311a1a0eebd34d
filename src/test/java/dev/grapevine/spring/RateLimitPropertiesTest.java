package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.test.LoopbackCluster;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.proxy.AsyncProxyManager;
import io.github.bucket4j.distributed.proxy.ProxyManager;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import reactor.core.publisher.Flux;

@NullMarked
@Tag("real-time")
class RateLimitPropertiesTest {

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    GrapevineAutoConfiguration.class,
                    GrapevineMetricsAutoConfiguration.class,
                    GrapevineBucket4jAutoConfiguration.class))
            .withPropertyValues("grapevine.cluster=" + LoopbackCluster.newName(), "grapevine.bind=127.0.0.1:0");

    @Test
    void bucket4jOnTheClassPathAloneAddsNoBean() {
        application.run(context ->
                assertThat(context).doesNotHaveBean(ProxyManager.class).doesNotHaveBean(AsyncProxyManager.class));
    }

    @Test
    @SuppressWarnings("unchecked") // beans are looked up by their raw types
    void bothProxyManagersShareTheirBuckets() {
        BucketConfiguration once = BucketConfiguration.builder()
                .addLimit(limit -> limit.capacity(1).refillGreedy(1, Duration.ofDays(1)))
                .build();
        application.withPropertyValues("grapevine.bucket4j.enabled=true").run(context -> {
            ProxyManager<String> blocking = context.getBean(ProxyManager.class);
            AsyncProxyManager<String> async = context.getBean(AsyncProxyManager.class);

            assertThat(blocking.getProxy("ann", () -> once).tryConsume(1)).isTrue();
            assertThat(async.getProxy("ann", () -> CompletableFuture.completedFuture(once))
                            .tryConsume(1)
                            .join())
                    .isFalse();
        });
    }

    @Test
    void aMissingBucket4jFailsTheStartAndIsNamed() {
        application
                .withPropertyValues("grapevine.bucket4j.enabled=true")
                .withClassLoader(new FilteredClassLoader("io.github.bucket4j"))
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("needs the dependency com.bucket4j"));
    }

    @Test
    void bucketsBeyondTheMemoryLimitAreEvictedAndCounted() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        application.withPropertyValues("grapevine.rate-limits.memory=1MiB").run(context -> {
            context.getBeansOfType(MeterBinder.class).values().forEach(binder -> binder.bindTo(registry));
            RateLimiter limiter =
                    context.getBean(Grapevine.class).rateLimiter("api", RateLimit.of(1, Duration.ofDays(1)));

            Flux.range(0, 8_192 + 5)
                    .concatMap(key -> limiter.tryAcquire("key" + key))
                    .blockLast();

            assertThat(registry.get("grapevine.limits.evictions")
                            .functionCounter()
                            .count())
                    .isEqualTo(5);
        });
    }

    @Test
    void tooLittleMemoryFailsTheStartAndNamesTheProperty() {
        application.withPropertyValues("grapevine.rate-limits.memory=10KB").run(context -> assertThat(context)
                .getFailure()
                .hasStackTraceContaining("grapevine.rate-limits.memory"));
    }
}
