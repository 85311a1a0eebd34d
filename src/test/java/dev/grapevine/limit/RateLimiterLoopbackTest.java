package dev.grapevine.limit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import dev.grapevine.limit.RateLimiter.Verdict;
import dev.grapevine.request.RequestService;
import dev.grapevine.test.LoopbackCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.test.util.ReflectionTestUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

@NullMarked
@Tag("real-time")
class RateLimiterLoopbackTest {

    private final LoopbackCluster cluster = LoopbackCluster.start(3);

    @AfterEach
    void close() {
        cluster.close();
    }

    private List<RateLimiter> open(int permits) {
        return IntStream.range(0, 3)
                .mapToObj(member -> cluster.node(member).rateLimiter("api", RateLimit.of(permits, Duration.ofDays(1))))
                .toList();
    }

    private static void assertGranted(Flux<Verdict> verdicts, long expected) {
        StepVerifier.create(verdicts.filter(Verdict::isGranted).count())
                .expectNext(expected)
                .expectComplete()
                .verify(Await.PATIENCE.multipliedBy(3));
    }

    private long unsentBuckets(int member) {
        Object runtime = requireNonNull(ReflectionTestUtils.getField(cluster.node(member), "buckets"));
        Map<?, ?> routers = (Map<?, ?>) requireNonNull(ReflectionTestUtils.getField(runtime, "stores"));
        return routers.values().stream()
                .map(router -> requireNonNull(ReflectionTestUtils.<Mono<Long>>invokeMethod(router, "countUnsent")))
                .mapToLong(count -> requireNonNull(count.toFuture().join()))
                .sum();
    }

    @Test
    void exactly100Of600SimultaneousCallsPass() {
        List<RateLimiter> limiters = open(100);

        assertGranted(
                Flux.range(0, 600)
                        .flatMap(
                                call -> limiters.get(call % 3).tryAcquire("ann").subscribeOn(Schedulers.parallel()),
                                600),
                100);
    }

    @Test
    @Tag("ci")
    void stoppedMembersHandOverAllBuckets() {
        List<RateLimiter> limiters = open(1);
        int keys = TestScale.size(20_000, 200_000);
        Flux<Verdict> round = Flux.range(0, keys).flatMap(key -> limiters.get(2).tryAcquire("key" + key));
        assertGranted(round, keys);

        cluster.node(0).close();
        cluster.node(1).close();

        assertGranted(round, 0);
    }

    @Test
    @Tag("full")
    void aMillionKeysNeitherFreeALimitedClientNorEnterTheState() {
        List<RateLimiter> limiters = open(1);
        assertGranted(limiters.get(0).tryAcquire("ann").repeat(1), 1);

        assertGranted(
                Flux.range(0, 1_000_000).flatMap(key -> limiters.get(key % 3).tryAcquire("key" + key)), 1_000_000);

        assertGranted(limiters.get(1).tryAcquire("ann").flux(), 0);
        assertGranted(limiters.get(1).tryAcquire("key0").flux(), 1);
        assertThat(cluster.node(0).storeStats()).isEmpty();
    }

    @Test
    @Tag("ci")
    void anOperationThatBlocksDoesNotStallTheEventLoop() {
        List<RateLimiter> limiters = open(1);
        assertGranted(Flux.range(0, 30).flatMap(key -> limiters.get(0).tryAcquire("key" + key)), 30);
        // A blocked member counts as paused, so a permit that it has not yet copied may be granted again.
        Await.until("every bucket has its second copy", () -> IntStream.range(0, 3)
                .allMatch(member -> unsentBuckets(member) == 0));
        Sinks.Empty<Void> isBlocking = Sinks.empty();
        CompletableFuture<byte[]> release = new CompletableFuture<>();
        BucketStore store = cluster.node(1).bucketStore("slow", (bucket, command) -> {
            isBlocking.tryEmitEmpty();
            return release.join();
        });
        RequestService<String, String> echo = cluster.node(1).service("echo", Codecs.utf8(), Codecs.utf8());
        echo.serve(request -> Mono.just(request.value())).block(Await.PATIENCE);
        store.execute("key", new byte[0])
                .subscribeOn(Schedulers.boundedElastic())
                .subscribe();
        isBlocking.asMono().block(Await.PATIENCE);

        try {
            assertGranted(Flux.range(0, 30).flatMap(key -> limiters.get(0).tryAcquire("key" + key)), 0);
            assertThat(cluster.node(0)
                            .service("echo", Codecs.utf8(), Codecs.utf8())
                            .request("alive")
                            .block(Await.PATIENCE))
                    .isEqualTo("alive");
        } finally {
            release.complete(new byte[0]);
        }
    }

    @Tag("ci")
    @Test
    void aKeyMayBeLargerThanAMessage() {
        List<RateLimiter> limiters = open(1);
        String key = "k".repeat(20_000_000);

        assertGranted(Flux.fromIterable(limiters).concatMap(limiter -> limiter.tryAcquire(key)), 1);
    }
}
