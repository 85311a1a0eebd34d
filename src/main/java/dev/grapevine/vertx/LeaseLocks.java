package dev.grapevine.vertx;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.LeaseHeldException;
import dev.grapevine.lease.Leases;
import io.vertx.core.VertxException;
import io.vertx.core.shareddata.Lock;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Vert.x's cluster-wide locks: each is a lease whose work lasts until the lock is released. */
final class LeaseLocks {

    private static final Logger log = LoggerFactory.getLogger(LeaseLocks.class);

    /** Also a {@link Lease}, since Vert.x's interface has neither a token nor a notice of loss. */
    private record LeasedLock(Lease lease, Runnable onRelease) implements Lock, Lease {

        @Override
        public void release() {
            onRelease.run();
        }

        @Override
        public String name() {
            return lease.name();
        }

        @Override
        public long token() {
            return lease.token();
        }

        @Override
        public boolean isValid() {
            return lease.isValid();
        }

        @Override
        public <T> Mono<T> protect(Mono<T> branch) {
            return lease.protect(branch);
        }
    }

    private final Leases leases;
    private final Sinks.Empty<Void> closed = Sinks.empty();

    /** Releases in flight. Vert.x's release returns nothing to wait for, so the next acquisition does that. */
    private final Map<String, Mono<Void>> releases = new ConcurrentHashMap<>();

    LeaseLocks(Leases leases) {
        this.leases = leases;
    }

    Mono<Lock> acquire(String name, long timeoutMillis) {
        return releases.getOrDefault(name, Mono.empty()).then(Mono.defer(() -> {
            Sinks.One<Lock> acquired = Sinks.one();
            Sinks.Empty<Void> released = Sinks.empty();
            Sinks.Empty<Void> ended = Sinks.empty();
            Mono<Void> end = ended.asMono();
            Runnable release = () -> {
                releases.put(name, end);
                end.subscribe(null, null, () -> releases.remove(name, end));
                released.tryEmitEmpty();
            };
            leases.run(name, Duration.ofMillis(Math.max(0, timeoutMillis)), lease -> {
                        acquired.tryEmitValue(new LeasedLock(lease, release));
                        return released.asMono().or(closed.asMono());
                    })
                    .takeUntilOther(closed.asMono())
                    .doOnTerminate(ended::tryEmitEmpty)
                    .onErrorMap(
                            LeaseHeldException.class,
                            held -> new VertxException("Timed out waiting to get lock " + name, held, true))
                    .subscribe(
                            null,
                            error -> {
                                if (acquired.tryEmitError(error).isFailure()) {
                                    log.warn(
                                            "{}. The code that holds this Vert.x lock is not stopped",
                                            error.getMessage());
                                }
                            },
                            () -> acquired.tryEmitError(new IllegalStateException("Vert.x has left the cluster")));
            return acquired.asMono();
        }));
    }

    /** Releases all locks, and fails those that are awaited. */
    void close() {
        closed.tryEmitEmpty();
    }
}
