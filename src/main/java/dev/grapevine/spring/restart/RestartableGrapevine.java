package dev.grapevine.spring.restart;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import dev.grapevine.lease.HeldLease;
import dev.grapevine.lease.Leases;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Quorum;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.queue.QueueAdmin;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.AtomicMapOptions;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.InitialSync;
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
import dev.grapevine.spring.support.JobTransactions;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.tls.TlsStatus;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.TopicPattern;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The node bean of an application context. A context can be restarted but a node cannot, so a stopped node is replaced
 * with a new one behind the same bean and handles.
 */
public final class RestartableGrapevine implements Grapevine {

    private final Supplier<Grapevine> nodes;
    private volatile Grapevine node;
    private final NodeScoped<Grapevine> streams;
    private final JobTransactions transactions;
    private final UnaryOperator<Leases> leaseDefaults;
    private volatile boolean isUsed;

    public RestartableGrapevine(
            Supplier<Grapevine> nodes, GrapevineTracing tracing, UnaryOperator<Leases> leaseDefaults) {
        this.leaseDefaults = leaseDefaults;
        this.transactions = new JobTransactions(() -> tracing, JobTransactions.TIMEOUT);
        this.nodes = nodes;
        this.node = nodes.get();
        this.streams = new NodeScoped<>(() -> node, now -> now);
    }

    /** Replaces the node if it has stopped. Call this before binding. */
    public void renew() {
        if (node.currentState() == JoinState.STOPPED) {
            node = nodes.get();
        }
    }

    /** Returns whether anything has been opened that still works after the drain, which a service does not. */
    public boolean isUsed() {
        return isUsed;
    }

    private <T> NodeScoped<T> open(Function<Grapevine, T> handle) {
        isUsed = true;
        return new NodeScoped<>(() -> node, handle);
    }

    @Override
    public Mono<Grapevine> start() {
        return node.start().thenReturn(this);
    }

    @Override
    public Mono<Void> ready() {
        return node.ready();
    }

    @Override
    public InitialSync initialSync() {
        return node.initialSync();
    }

    @Override
    public Mono<Void> bind() {
        return node.bind();
    }

    @Override
    public Mono<Void> join() {
        return node.join();
    }

    @Override
    public Mono<Void> leave() {
        return node.leave();
    }

    @Override
    public Mono<Void> drain() {
        return node.drain();
    }

    @Override
    public Mono<Void> stop() {
        return node.stop();
    }

    @Override
    public void close() {
        node.close();
    }

    @Override
    public String cluster() {
        return node.cluster();
    }

    @Override
    public JoinState currentState() {
        return node.currentState();
    }

    @Override
    public Member self() {
        return node.self();
    }

    @Override
    public Mono<Void> updateMetadata(Map<String, String> metadata) {
        return node.updateMetadata(metadata);
    }

    @Override
    public List<Member> members() {
        return node.members();
    }

    @Override
    public Flux<List<Member>> views() {
        return streams.stream(Grapevine::views);
    }

    @Override
    public Flux<JoinState> joinState() {
        return streams.stream(Grapevine::joinState);
    }

    @Override
    public Flux<NodeHealth> health() {
        return streams.stream(Grapevine::health);
    }

    @Override
    public Flux<Tuning> tuning() {
        return streams.stream(Grapevine::tuning);
    }

    @Override
    public List<LinkStatus> links() {
        return node.links();
    }

    @Override
    public int maxLinks() {
        return node.maxLinks();
    }

    @Override
    public Duration clockCorrection() {
        return node.clockCorrection();
    }

    @Override
    public NodeHealth currentHealth() {
        return node.currentHealth();
    }

    @Override
    public Flux<MembershipEvent> membership() {
        return streams.stream(Grapevine::membership);
    }

    @Override
    public Flux<Quorum> quorum() {
        return streams.stream(Grapevine::quorum);
    }

    @Override
    public Quorum currentQuorum() {
        return node.currentQuorum();
    }

    @Override
    public Optional<Quorum> trackedQuorum() {
        return node.trackedQuorum();
    }

    @Override
    public Flux<Comparison> comparisons() {
        return streams.stream(Grapevine::comparisons);
    }

    @Override
    public Optional<StorageStatus> currentStorage() {
        return node.currentStorage();
    }

    @Override
    public Mono<Void> backup(Path directory) {
        return Mono.defer(() -> node.backup(directory));
    }

    @Override
    public Optional<TlsStatus> currentTls() {
        return node.currentTls();
    }

    @Override
    public List<Comparison> latestComparisons() {
        return node.latestComparisons();
    }

    @Override
    public <T> Topic<T> topic(String name, Codec<T> codec) {
        return new RestartableTopic<>(open(now -> now.topic(name, codec)));
    }

    @Override
    public <T> Topic<T> causalTopic(String name, Codec<T> codec) {
        return new RestartableTopic<>(open(now -> now.causalTopic(name, codec)));
    }

    @Override
    public <T> TopicPattern<T> matching(String pattern, Codec<T> codec) {
        return new RestartablePattern<>(open(now -> now.matching(pattern, codec)));
    }

    @Override
    public <Q, R> RequestService<Q, R> service(String name, Codec<Q> requests, Codec<R> replies) {
        return new RestartableService<>(new NodeScoped<>(() -> node, now -> now.service(name, requests, replies)));
    }

    @Override
    public <T> WorkQueue<T> queue(String name, Codec<T> codec) {
        return new RestartableQueue<>(open(now -> now.queue(name, codec))::get, transactions);
    }

    @Override
    public <T> WorkQueue<T> queue(String name, Codec<T> codec, QueueOptions<T> options) {
        return new RestartableQueue<>(open(now -> now.queue(name, codec, options))::get, transactions);
    }

    @Override
    public Leases leases() {
        return leases(Replicas.majority());
    }

    @Override
    public Leases leases(Replicas rule) {
        return new RestartableLeases(open(now -> leaseDefaults.apply(now.leases(rule))));
    }

    @Override
    public List<HeldLease> heldLeases() {
        return node.heldLeases();
    }

    @Override
    public QueueAdmin queueAdmin(String name) {
        return new RestartableQueueAdmin(new NodeScoped<>(() -> node, now -> now.queueAdmin(name)));
    }

    @Override
    public RateLimiter rateLimiter(String name, RateLimit limit) {
        return new RestartableLimiter(new NodeScoped<>(() -> node, now -> now.rateLimiter(name, limit)));
    }

    @Override
    public BucketStore bucketStore(String name, BucketStore.Operation operation) {
        return new RestartableBucketStore(new NodeScoped<>(() -> node, now -> now.bucketStore(name, operation)));
    }

    @Override
    public List<QueueStats> queueStats() {
        return node.queueStats();
    }

    @Override
    public List<StoreStats> storeStats() {
        return node.storeStats();
    }

    @Override
    public Mono<Integer> retireAbsentMembers() {
        return Mono.defer(() -> node.retireAbsentMembers());
    }

    @Override
    public Mono<Boolean> dropStore(String name) {
        return Mono.defer(() -> node.dropStore(name));
    }

    @Override
    public Mono<Void> awaitConverged(String store, Replicas replicas, Duration timeout) {
        return Mono.defer(() -> node.awaitConverged(store, replicas, timeout));
    }

    @Override
    public <V> ReplicatedMap<String, V> map(String name, Codec<V> values) {
        return new RestartableMap<>(open(now -> now.map(name, values)));
    }

    @Override
    public <K, V> ReplicatedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        return new RestartableMap<>(open(now -> now.map(name, keys, values)));
    }

    @Override
    public <K, V> ReplicatedMap<K, V> map(String name, Codec<K> keys, Codec<V> values, MapOptions<V> options) {
        return new RestartableMap<>(open(now -> now.map(name, keys, values, options)));
    }

    @Override
    public <V> AtomicMap<String, V> atomicMap(String name, Codec<V> values) {
        return new RestartableAtomicMap<>(open(now -> now.atomicMap(name, values)));
    }

    @Override
    public <V> AtomicMap<String, V> atomicMap(String name, Codec<V> values, Replicas rule) {
        return new RestartableAtomicMap<>(open(now -> now.atomicMap(name, values, rule)));
    }

    @Override
    public <V> AtomicMap<String, V> atomicMap(String name, Codec<V> values, Replicas rule, AtomicMapOptions options) {
        return new RestartableAtomicMap<>(open(now -> now.atomicMap(name, values, rule, options)));
    }

    @Override
    public <K, V> AtomicMap<K, V> atomicMap(String name, Codec<K> keys, Codec<V> values, Replicas rule) {
        return new RestartableAtomicMap<>(open(now -> now.atomicMap(name, keys, values, rule)));
    }

    @Override
    public <K, V> AtomicMap<K, V> atomicMap(
            String name, Codec<K> keys, Codec<V> values, Replicas rule, AtomicMapOptions options) {
        return new RestartableAtomicMap<>(open(now -> now.atomicMap(name, keys, values, rule, options)));
    }

    @Override
    public <E> ReplicatedSet<E> set(String name, Codec<E> elements) {
        return new RestartableType.OfSet<>(open(now -> now.set(name, elements)));
    }

    @Override
    public ReplicatedFlag flag(String name) {
        return new RestartableType.OfFlag(open(now -> now.flag(name)));
    }

    @Override
    public ReplicatedCounter counter(String name) {
        return new RestartableType.OfCounter(open(now -> now.counter(name)));
    }

    @Override
    public <K> KeyedCounters<K> counters(String name, Codec<K> keys, Duration timeToLive) {
        return new RestartableType.OfKeyedCounters<>(open(now -> now.counters(name, keys, timeToLive)));
    }

    @Override
    public <V> ReplicatedRegister<V> register(String name, Codec<V> values) {
        return new RestartableType.OfRegister<>(open(now -> now.register(name, values)));
    }

    @Override
    public <K, V> Presence<K, V> presence(String name, Codec<K> keys, Codec<V> values) {
        return new RestartableType.OfPresence<>(open(now -> now.presence(name, keys, values)));
    }
}
