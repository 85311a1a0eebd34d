package dev.grapevine.runtime.limit;

import dev.grapevine.internal.Arguments;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.observe.GrapevineObserver;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** Opens the rate limiters and bucket stores of a node, which share one table. Thread-safe. */
public final class BucketRuntime {

    private final BucketNode node;
    private final GrapevineObserver observer;
    private final BucketTable table;
    private final Map<String, BucketRouter> stores = new LinkedHashMap<>();

    public BucketRuntime(BucketNode node, long maxBytes, GrapevineObserver observer) {
        this.node = node;
        this.observer = observer;
        this.table = new BucketTable(maxBytes, observer::bucketEvicted);
    }

    /** All limiters share a store, so a member holds buckets also for limits that it does not know. */
    public RateLimiter limiter(String name, RateLimit limit) {
        return new TokenBucketLimiter(open("grapevine.limits", TokenBucketLimiter::apply), name, limit, observer);
    }

    public BucketStore store(String name, BucketStore.Operation operation) {
        Arguments.between(1, name.length(), 100, "The length of a bucket store's name");
        return open("grapevine.limits." + name, operation);
    }

    private synchronized BucketStore open(String service, BucketStore.Operation operation) {
        return stores.computeIfAbsent(
                service, any -> new BucketRouter(node, table, node.service(service, BucketMessage.CODEC), operation));
    }

    public synchronized boolean isUsed() {
        return !stores.isEmpty();
    }

    /** Completes when the other members know that this one holds buckets. */
    public Mono<Void> announced() {
        return each(BucketRouter::announced);
    }

    /** Completes when the other members have this one's buckets. */
    public Mono<Void> handOver() {
        return each(BucketRouter::leave).subscribeOn(node.threads());
    }

    private Mono<Void> each(Function<BucketRouter, Mono<Void>> step) {
        return Mono.defer(() -> Mono.when(opened().stream().map(step).toList()));
    }

    private synchronized List<BucketRouter> opened() {
        return List.copyOf(stores.values());
    }
}
