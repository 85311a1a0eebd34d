package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.bucket4j.GrapevineProxyManager;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.AsyncBucketProxy;
import io.github.bucket4j.distributed.proxy.ProxyManager;
import io.github.bucket4j.distributed.proxy.optimization.Optimization;
import io.github.bucket4j.distributed.proxy.optimization.Optimizations;
import io.github.bucket4j.redis.lettuce.Bucket4jLettuce;
import io.lettuce.core.RedisClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.redisson.Redisson;
import org.redisson.api.RRateLimiter;
import org.redisson.api.RateType;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** One process of a {@link RateLimitBenchmark}. */
@NullMarked
final class RateLimitHost {

    /** Grants every call, and refills so slowly that the buckets keep a state. */
    private static final RateLimit AMPLE = RateLimit.of(100_000_000, Duration.ofDays(3_000));

    private static final RateLimit SCARCE = RateLimit.of(100, Duration.ofHours(1));

    enum Kind {
        GRAPEVINE,
        BUCKET4J_ON_GRAPEVINE,
        BUCKET4J_ON_REDIS,
        BUCKET4J_ON_REDIS_WITH_BATCHING,
        REDISSON
    }

    /** Prepares a key, which is not timed. Each subscription to the result asks for one permit. */
    private interface Limiter {
        Mono<Boolean> open(String key, RateLimit limit);
    }

    private RateLimitHost() {}

    /** Takes the kind, the ports of the members, and this member's index. */
    public static void main(String[] args) throws Exception {
        Host.haltOnUncaughtException();
        int index = Integer.parseInt(args[2]);
        Limiter limiter = limiter(Kind.valueOf(args[0]), Placement.of(args[1], index, index));
        List<Mono<Boolean>> keys = IntStream.range(0, index == 0 ? 1_000 : 0)
                .mapToObj(key -> limiter.open("user-" + key, AMPLE))
                .toList();
        AtomicReference<Mono<Boolean>> hot = new AtomicReference<>();
        Host.serve(command -> switch (command[0]) {
            case "time" -> {
                Samples micros = time(keys, Integer.parseInt(command[1]));
                yield micros.median() + " " + micros.quantile(2 / 3.0) + " " + micros.quantile(0.99);
            }
            case "open", "open-scarce" -> {
                hot.set(limiter.open(command[1], command[0].equals("open") ? AMPLE : SCARCE));
                yield "0";
            }
            case "probe" -> "" + time(List.of(hot.get()), 30).median();
            case "load" -> "" + load(hot.get(), Integer.parseInt(command[1]), Integer.parseInt(command[2]));
            case "burst" -> "" + burst(hot.get(), Integer.parseInt(command[1]));
            default -> throw new IllegalArgumentException(command[0]);
        });
    }

    private static Limiter limiter(Kind kind, Placement placement) throws Exception {
        if (kind == Kind.GRAPEVINE || kind == Kind.BUCKET4J_ON_GRAPEVINE) {
            Grapevine node = GrapevineRequests.builder(placement).build();
            Limiter limiter = kind == Kind.GRAPEVINE
                    ? grapevine(node)
                    : bucket4j(GrapevineProxyManager.builder(node).build(), Optimization.NONE_OPTIMIZED);
            node.start().block(Fanout.PATIENCE);
            node.views().takeUntil(view -> view.size() == placement.members()).blockLast(Fanout.PATIENCE);
            node.ready().block(Fanout.PATIENCE);
            return limiter;
        }
        RedisFanout.startServer(placement);
        String address = "redis://" + placement.address(0);
        if (kind == Kind.REDISSON) {
            return redisson(address);
        }
        return bucket4j(
                Bucket4jLettuce.casBasedBuilder(RedisClient.create(address))
                        .build()
                        .withMapper(key -> key.getBytes(StandardCharsets.UTF_8)),
                kind == Kind.BUCKET4J_ON_REDIS ? Optimization.NONE_OPTIMIZED : Optimizations.batching());
    }

    private static Limiter grapevine(Grapevine node) {
        Map<RateLimit, RateLimiter> limiters =
                Map.of(AMPLE, node.rateLimiter("ample", AMPLE), SCARCE, node.rateLimiter("scarce", SCARCE));
        // Deferred, so that hashing the key is timed.
        return (key, limit) ->
                Mono.defer(() -> limiters.get(limit).tryAcquire(key)).map(RateLimiter.Verdict::isGranted);
    }

    private static Limiter bucket4j(ProxyManager<String> buckets, Optimization optimization) {
        return (key, limit) -> {
            BucketConfiguration configuration = BucketConfiguration.builder()
                    .addLimit(band -> band.capacity(limit.burst()).refillGreedy(limit.permits(), limit.period()))
                    .build();
            AsyncBucketProxy bucket = buckets.asAsync()
                    .builder()
                    .withOptimization(optimization)
                    .build(key, () -> CompletableFuture.completedFuture(configuration));
            bucket.getAvailableTokens().join(); // creates the bucket
            return Mono.fromFuture(() -> bucket.tryConsume(1));
        };
    }

    private static Limiter redisson(String address) {
        Config config = new Config();
        config.useSingleServer().setAddress(address);
        RedissonClient client = Redisson.create(config);
        return (key, limit) -> {
            RRateLimiter limiter = client.getRateLimiter(key);
            limiter.trySetRate(RateType.OVERALL, limit.permits(), limit.period());
            return Mono.fromCompletionStage(limiter::tryAcquireAsync);
        };
    }

    private static Samples time(List<Mono<Boolean>> keys, int millis) {
        Samples micros = new Samples();
        long end = System.nanoTime() + millis * 1_000_000L;
        for (int i = 0; System.nanoTime() < end; i++) {
            long start = System.nanoTime();
            expectGrant(keys.get(i % keys.size()).block(Fanout.PATIENCE));
            micros.add((System.nanoTime() - start) / 1e3);
        }
        return micros;
    }

    /** Returns calls per second. Those that complete late do not count, so that the processes' rates can be added. */
    private static double load(Mono<Boolean> key, int millis, int callers) {
        long end = System.nanoTime() + millis * 1_000_000L;
        long calls = Flux.range(0, Integer.MAX_VALUE)
                .takeWhile(call -> System.nanoTime() < end)
                .flatMap(call -> key, callers)
                .doOnNext(RateLimitHost::expectGrant)
                .filter(isGranted -> System.nanoTime() < end)
                .count()
                .block(Fanout.PATIENCE);
        return calls * 1e3 / millis;
    }

    private static long burst(Mono<Boolean> key, int calls) {
        return Flux.range(0, calls)
                .flatMap(call -> key, calls)
                .filter(isGranted -> isGranted)
                .count()
                .block(Fanout.PATIENCE);
    }

    private static void expectGrant(boolean isGranted) {
        if (!isGranted) {
            throw new IllegalStateException("A call was refused below the limit of " + AMPLE);
        }
    }
}
