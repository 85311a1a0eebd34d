package dev.grapevine.runtime.limit;

import dev.grapevine.internal.Arguments;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.observe.GrapevineObserver;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;

/** Opens the rate limiters and bucket stores of a node, which share one table. Thread-safe. */
public final class BucketRuntime {

    private static final Logger log = LoggerFactory.getLogger(BucketRuntime.class);

    private final BucketNode node;
    private final GrapevineObserver observer;
    private final BucketScheduler scheduler;
    private final PermitQueue queue;
    private final Map<String, BucketRouter> stores = new LinkedHashMap<>();

    /** Guards the fields below. */
    private final Lock lock = new ReentrantLock();

    private final BucketTable table;
    private boolean hasEvicted;

    public BucketRuntime(BucketNode node, long maxBytes, GrapevineObserver observer) {
        this.node = node;
        this.observer = observer;
        this.scheduler = new BucketScheduler(node);
        this.queue = new PermitQueue(scheduler);
        this.table =
                new BucketTable(maxBytes, new BucketClock(node.id(), node.wallMillis(), node.now()), this::evicted);
    }

    private void evicted() {
        observer.bucketEvicted();
        if (!hasEvicted) {
            hasEvicted = true;
            log.warn(
                    "The buckets of rate limits exceed rateLimitMemory (grapevine.rate-limits.memory), so some keys may"
                            + " be granted their limit again. The meter grapevine.limits.evictions counts further evictions");
        }
    }

    public RateLimiter limiter(String name, RateLimit limit) {
        return new BucketLimiter(open(LimitAlgorithm.of(limit).type()), queue, name, limit, observer);
    }

    public BucketStore store(String name, BucketStore.Operation operation) {
        Arguments.between(1, name.length(), 100, "The length of a bucket store's name");
        return open(new BucketType("grapevine.limits." + name, operation, false));
    }

    private synchronized BucketStore open(BucketType type) {
        return stores.computeIfAbsent(type.name(), first -> {
            BucketRouter router = new BucketRouter(node, scheduler, type, table, lock);
            router.start();
            return router;
        });
    }

    public synchronized boolean isUsed() {
        return !stores.isEmpty();
    }

    /** Completes when the other members know that this one holds buckets. */
    public Mono<Void> announced() {
        return each(BucketRouter::announced);
    }

    /** Hands over for at most the given time, and emits the number of buckets whose last writes no other member has. */
    public Mono<Long> handOver(long nanos) {
        return each(BucketRouter::leave)
                .subscribeOn(node.threads())
                .or(scheduler.delay(nanos))
                .onErrorComplete()
                .then(Mono.fromSupplier(() -> opened().stream()
                                .mapToLong(BucketRouter::unsentBuckets)
                                .sum())
                        .subscribeOn(node.threads()));
    }

    /** Ends the calls that wait. The node's calls must have been closed. */
    public void close() {
        opened().forEach(BucketRouter::close);
        scheduler.close();
    }

    private Mono<Void> each(Function<BucketRouter, Mono<Void>> step) {
        return Mono.defer(() -> Mono.when(opened().stream().map(step).toList()));
    }

    private synchronized List<BucketRouter> opened() {
        return List.copyOf(stores.values());
    }
}
