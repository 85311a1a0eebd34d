package dev.grapevine.spring.restart;

import dev.grapevine.limit.RateLimiter;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** Forwards to the application's current node. */
@NullMarked
record RestartableLimiter(NodeScoped<RateLimiter> limiter) implements RateLimiter {

    @Override
    public Mono<Verdict> tryAcquire(String key) {
        return limiter.get().tryAcquire(key);
    }

    @Override
    public Mono<Verdict> tryAcquire(String key, long permits) {
        return limiter.get().tryAcquire(key, permits);
    }

    @Override
    public Mono<Verdict> peek(String key) {
        return limiter.get().peek(key);
    }

    @Override
    public Mono<Void> acquire(String key) {
        return limiter.get().acquire(key);
    }

    @Override
    public Mono<Void> acquire(String key, Duration maxWait) {
        return limiter.get().acquire(key, maxWait);
    }

    @Override
    public Mono<Void> reset(String key) {
        return limiter.get().reset(key);
    }
}
