package dev.grapevine.runtime.limit;

import dev.grapevine.internal.Arguments;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.runtime.support.TaskDispatcher;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Opens the rate limiters and bucket stores of a node, which share one table. Thread-safe. */
public final class BucketRuntime {

    private static final Logger log = LoggerFactory.getLogger(BucketRuntime.class);

    private static final String EVICTION_WARNING =
            "The buckets of rate limits exceed rateLimitMemory (grapevine.rate-limits.memory), so some keys may"
                    + " be granted their limit again. The meter grapevine.limits.evictions counts further evictions";

    private static final int MAX_THREADS = 1_024;

    private final BucketNode node;
    private final GrapevineObserver observer;
    private final PermitQueue queue;
    private final Map<String, BucketRouter> stores = new ConcurrentSkipListMap<>();

    /** Guards the fields below. */
    private final StepQueue steps;

    private final BucketTable table;
    private boolean hasEvicted;

    public BucketRuntime(BucketNode node, long maxBytes, GrapevineObserver observer) {
        TaskDispatcher workers = new TaskDispatcher(node.threads(), MAX_THREADS);
        this.node = node;
        this.observer = observer;
        this.steps = new StepQueue(workers);
        this.queue = new PermitQueue(node, new StepQueue(workers));
        this.table =
                new BucketTable(maxBytes, new BucketClock(node.id(), node.wallMillis(), node.now()), this::onEviction);
    }

    private void onEviction() {
        observer.bucketEvicted();
        if (!hasEvicted) {
            hasEvicted = true;
            steps.signal(this, () -> log.warn(EVICTION_WARNING)); // an appender may block
        }
    }

    public RateLimiter limiter(String name, RateLimit limit) {
        return new BucketLimiter(open(LimitAlgorithm.of(limit).type()), queue, name, limit, observer);
    }

    public BucketStore store(String name, BucketStore.Operation operation) {
        Arguments.between(1, name.length(), 100, "The length of a bucket store's name");
        return open(new BucketType("grapevine.limits." + name, operation, false));
    }

    private BucketRouter open(BucketType type) {
        // Of two routers that are created concurrently, only the one in the map is started.
        BucketRouter router = stores.computeIfAbsent(type.name(), first -> new BucketRouter(node, steps, type, table));
        router.start();
        return router;
    }

    public boolean isUsed() {
        return !stores.isEmpty();
    }

    /** Completes when the other members know that this one holds buckets. */
    public Mono<Void> announced() {
        return Flux.fromIterable(stores.values())
                .flatMap(router -> router.announced)
                .then();
    }

    /** Hands over for at most the given time, and emits the number of buckets whose last writes no other member has. */
    public Mono<Long> handOver(long nanos) {
        Flux<BucketRouter> routers = Flux.fromIterable(stores.values());
        return routers.flatMap(BucketRouter::leave, Integer.MAX_VALUE)
                .then()
                .or(node.delay(nanos))
                .onErrorComplete()
                .then(routers.flatMap(BucketRouter::countUnsent).reduce(0L, Long::sum));
    }

    /** After the drain: fails the callers that wait for permits, and begins to return what was reserved for them. */
    public void releasePermits() {
        if (isUsed()) {
            queue.endWaits();
        }
    }

    public boolean hasReleasedPermits() {
        return !queue.hasOpenReturns();
    }

    /** Ends the calls that wait. The node's calls must have been closed. */
    public void close() {
        stores.values().forEach(BucketRouter::close);
        releasePermits();
    }
}
