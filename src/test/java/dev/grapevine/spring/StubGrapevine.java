package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import dev.grapevine.lease.HeldLease;
import dev.grapevine.lease.Leases;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.membership.Quorum;
import dev.grapevine.queue.QueueAdmin;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.AtomicMapOptions;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.replicated.StoreStats;
import dev.grapevine.request.RequestService;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.TopicPattern;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A node without data or features. */
@NullMarked
abstract class StubGrapevine implements Grapevine {

    @Override
    public Mono<Void> drain() {
        return Mono.empty();
    }

    @Override
    public int maxLinks() {
        return Integer.MAX_VALUE;
    }

    @Override
    public Duration clockCorrection() {
        return Duration.ZERO;
    }

    @Override
    public Flux<Comparison> comparisons() {
        return Flux.empty();
    }

    @Override
    public Flux<Quorum> quorum() {
        throw new UnsupportedOperationException("Monitoring must not make the cluster track its voters");
    }

    @Override
    public Optional<Quorum> trackedQuorum() {
        return Optional.empty();
    }

    @Override
    public Quorum currentQuorum() {
        throw new UnsupportedOperationException("Monitoring must not make the cluster track its voters");
    }

    @Override
    public Mono<Integer> retireAbsentMembers() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Mono<Void> backup(Path directory) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <T> Topic<T> topic(String name, Codec<T> codec) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <T> Topic<T> causalTopic(String name, Codec<T> codec) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <T> TopicPattern<T> matching(String pattern, Codec<T> codec) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <Q, R> RequestService<Q, R> service(String name, Codec<Q> requests, Codec<R> replies) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <T> WorkQueue<T> queue(String name, Codec<T> codec, QueueOptions<T> options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Leases leases(Replicas rule) {
        throw new UnsupportedOperationException();
    }

    @Override
    public RateLimiter rateLimiter(String name, RateLimit limit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public BucketStore bucketStore(String name, BucketStore.Operation operation) {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<HeldLease> heldLeases() {
        return List.of();
    }

    @Override
    public QueueAdmin queueAdmin(String name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<StoreStats> storeStats() {
        return List.of();
    }

    @Override
    public Mono<Void> awaitConverged(String store, Replicas replicas, Duration timeout) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Mono<Boolean> dropStore(String name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <V> ReplicatedMap<String, V> map(String name, Codec<V> values) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <K, V> ReplicatedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <K, V> ReplicatedMap<K, V> map(String name, Codec<K> keys, Codec<V> values, MapOptions<V> options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <E> ReplicatedSet<E> set(String name, Codec<E> elements) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ReplicatedFlag flag(String name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ReplicatedCounter counter(String name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <K, V> AtomicMap<K, V> atomicMap(
            String name, Codec<K> keys, Codec<V> values, Replicas rule, AtomicMapOptions options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <K> KeyedCounters<K> counters(String name, Codec<K> keys, Duration timeToLive) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <V> ReplicatedRegister<V> register(String name, Codec<V> values) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <K, V> Presence<K, V> presence(String name, Codec<K> keys, Codec<V> values) {
        throw new UnsupportedOperationException();
    }
}
