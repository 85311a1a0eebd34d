package dev.grapevine;

import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.internal.Trait;
import dev.grapevine.lease.HeldLease;
import dev.grapevine.lease.Leases;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Origin;
import dev.grapevine.membership.Quorum;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.protocol.step.Input.Confirm.What;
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
import dev.grapevine.runtime.call.CallRuntime;
import dev.grapevine.runtime.ingress.Ingress;
import dev.grapevine.runtime.lease.LeaseRuntime;
import dev.grapevine.runtime.limit.BucketRuntime;
import dev.grapevine.runtime.node.AtomicMapRegistry;
import dev.grapevine.runtime.node.BackupWriter;
import dev.grapevine.runtime.node.BucketNodeAdapter;
import dev.grapevine.runtime.node.DataTypeFactory;
import dev.grapevine.runtime.node.HandleRegistry;
import dev.grapevine.runtime.node.LocalMember;
import dev.grapevine.runtime.node.NodeBinder;
import dev.grapevine.runtime.node.NodeComponents;
import dev.grapevine.runtime.node.NodeConfig;
import dev.grapevine.runtime.node.NodeJoiner;
import dev.grapevine.runtime.node.NodeShutdown;
import dev.grapevine.runtime.node.NodeStatus;
import dev.grapevine.runtime.node.NodeViews;
import dev.grapevine.runtime.storage.NodeStorage;
import dev.grapevine.runtime.store.StoreDropper;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.runtime.topic.PatternView;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.tls.TlsStatus;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.TopicPattern;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The {@link Grapevine} implementation: assembles a node and delegates each call to the component that owns it. */
final class DefaultGrapevine implements Grapevine {

    private final NodeConfig config;
    private final GrapevineTracing tracing;
    private final Scheduler delivery;
    private final NodeViews views;
    private final NodeStatus status;
    private final LocalMember self;
    private final HandleRegistry handles;
    private final CallRuntime calls;
    private final NodeStorage storage;
    private final BackupWriter backups;
    private final DataTypeFactory dataTypes;
    private final Ingress ingress;
    private final StoreDropper dropper;
    private final LeaseRuntime leases;
    private final AtomicMapRegistry atomicMaps;
    private final BucketRuntime buckets;
    private final NodeJoiner joiner;
    private final NodeShutdown shutdown;
    private final NodeBinder binder;

    DefaultGrapevine(NodeConfig config, GrapevineTracing tracing, boolean retiresAbsentMembers) {
        NodeComponents node = NodeComponents.of(config);
        this.config = config;
        this.tracing = tracing;
        this.delivery = config.environment().delivery();
        this.views = node.views();
        this.status = node.status();
        this.self = node.self();
        this.handles = node.handles();
        this.calls = node.calls();
        this.storage = node.storage();
        this.backups = new BackupWriter(node);
        this.dataTypes = new DataTypeFactory(node);
        this.ingress = node.ingress();
        this.dropper = new StoreDropper(views.stores(), ingress);
        this.leases = new LeaseRuntime(node.leaseNode(dataTypes, Mono.defer(this::announced)));
        this.atomicMaps = new AtomicMapRegistry(node, dataTypes, leases);
        this.joiner = new NodeJoiner(node);
        this.buckets = new BucketRuntime(
                new BucketNodeAdapter(node, Mono.defer(this::synced)), config.rateLimitMemory(), node.observer());
        this.shutdown = new NodeShutdown(node, leases, atomicMaps, buckets);
        this.binder = new NodeBinder(
                node,
                shutdown,
                retiresAbsentMembers ? joiner.retireAbsentMembersWhenReady(Mono.defer(this::synced)) : Mono.empty());
    }

    @Override
    public String cluster() {
        return config.cluster();
    }

    @Override
    public Mono<Grapevine> start() {
        return bind().doFirst(joiner::holdWrites).then(Mono.defer(this::join)).thenReturn(this);
    }

    @Override
    public Mono<Void> ready() {
        return status.reminder().watchSubscription("ready()", announced());
    }

    private Mono<Void> announced() {
        return synced().then(buckets.announced()).then(calls.announced());
    }

    private Mono<Void> synced() {
        return views.initialSync()
                .changes(config.environment().lifecycle())
                .filter(InitialSync::isReady)
                .next()
                .switchIfEmpty(Mono.error(StoppedErrors::create))
                .then();
    }

    @Override
    public InitialSync initialSync() {
        return views.initialSync().get();
    }

    @Override
    public Mono<Void> bind() {
        return binder.bind().doOnSuccess(bound -> atomicMaps.start());
    }

    @Override
    public Mono<Void> join() {
        return joiner.join();
    }

    @Override
    public Mono<Void> leave() {
        return shutdown.leave();
    }

    @Override
    public Mono<Void> drain() {
        return shutdown.drain();
    }

    @Override
    public Mono<Void> stop() {
        return shutdown.stop();
    }

    @Override
    public JoinState currentState() {
        return switch (status.phase()) {
            case NEW -> JoinState.NEW;
            case BOUND -> JoinState.BOUND;
            case JOINED -> views.joinState().find().orElse(JoinState.JOINING);
            case LEAVING, LEFT, DRAINING, HANDING_OVER, DETACHED -> JoinState.LEFT;
            case STOPPED -> JoinState.STOPPED;
        };
    }

    @Override
    public Member self() {
        return self.member();
    }

    @Override
    public Mono<Void> updateMetadata(Map<String, String> metadata) {
        return joiner.updateMetadata(metadata);
    }

    @Override
    public List<Member> members() {
        return views.members().members();
    }

    @Override
    public Flux<List<Member>> views() {
        return views.members().views(delivery);
    }

    @Override
    public Flux<JoinState> joinState() {
        return views.joinState().changes(delivery);
    }

    @Override
    public Flux<NodeHealth> health() {
        return views.health().changes(delivery);
    }

    @Override
    public Flux<Tuning> tuning() {
        return views.tuning().changes(delivery);
    }

    @Override
    public Flux<Comparison> comparisons() {
        return views.comparisons().all(delivery);
    }

    @Override
    public Optional<StorageStatus> currentStorage() {
        return storage.status();
    }

    @Override
    public Mono<Void> backup(Path directory) {
        return ready().then(backups.write(Objects.requireNonNull(directory, "directory")));
    }

    @Override
    public Optional<TlsStatus> currentTls() {
        return views.currentTls();
    }

    @Override
    public List<Comparison> latestComparisons() {
        Set<Origin> present = members().stream().map(Member::origin).collect(Collectors.toSet());
        return views.comparisons().latest(present::contains);
    }

    @Override
    public Flux<Quorum> quorum() {
        views.quorum().track();
        return views.quorum().changes(delivery);
    }

    @Override
    public Quorum currentQuorum() {
        views.quorum().track();
        return views.quorum().current();
    }

    @Override
    public Optional<Quorum> trackedQuorum() {
        return Optional.ofNullable(views.quorum().absence().voting())
                .map(voting -> views.quorum().current());
    }

    @Override
    public List<LinkStatus> links() {
        return views.links();
    }

    @Override
    public int maxLinks() {
        return views.maxLinks();
    }

    @Override
    public Duration clockCorrection() {
        return Duration.ofMillis(config.environment().clock().correction());
    }

    @Override
    public NodeHealth currentHealth() {
        return views.health().get();
    }

    @Override
    public Flux<MembershipEvent> membership() {
        return views.members().events(delivery);
    }

    @Override
    public <T> Topic<T> topic(String name, Codec<T> codec) {
        return traced(handles.topic(name, codec, false));
    }

    @Override
    public <T> Topic<T> causalTopic(String name, Codec<T> codec) {
        return traced(handles.topic(name, codec, true));
    }

    private <T> Topic<T> traced(Topic<T> topic) {
        return Trait.INTERNAL.appliesToTopic(topic.name()) ? topic : TracedTopic.of(topic, tracing);
    }

    @Override
    public <T> TopicPattern<T> matching(String pattern, Codec<T> codec) {
        return new PatternView<>(TracedTopic.of(handles.pattern(pattern, codec), tracing));
    }

    @Override
    public <Q, R> RequestService<Q, R> service(String name, Codec<Q> requests, Codec<R> replies) {
        HandleRegistry.checkName("service", name);
        return calls.service(
                name, requests, replies, Trait.INTERNAL.appliesToService(name) ? GrapevineTracing.NONE : tracing);
    }

    @Override
    public <T> WorkQueue<T> queue(String name, Codec<T> codec, QueueOptions<T> options) {
        HandleRegistry.checkName("queue", name);
        return calls.queue(name, codec, options, tracing);
    }

    @Override
    public Leases leases(Replicas rule) {
        return leases.leases(tracked(rule));
    }

    @Override
    public <K, V> AtomicMap<K, V> atomicMap(
            String name, Codec<K> keys, Codec<V> values, Replicas rule, AtomicMapOptions options) {
        return atomicMaps.open(name, keys, values, tracked(rule), options);
    }

    private Replicas tracked(Replicas rule) {
        if (rule.needsExpected()) {
            views.quorum().track();
        }
        return rule;
    }

    @Override
    public RateLimiter rateLimiter(String name, RateLimit limit) {
        HandleRegistry.checkName("rate limiter", name);
        return buckets.limiter(name, Objects.requireNonNull(limit, "limit"));
    }

    @Override
    public BucketStore bucketStore(String name, BucketStore.Operation operation) {
        return buckets.store(name, Objects.requireNonNull(operation, "operation"));
    }

    @Override
    public List<HeldLease> heldLeases() {
        return leases.held();
    }

    @Override
    public QueueAdmin queueAdmin(String name) {
        HandleRegistry.checkName("queue", name);
        return calls.queueAdmin(name);
    }

    @Override
    public List<QueueStats> queueStats() {
        return calls.queueStats();
    }

    @Override
    public List<StoreStats> storeStats() {
        return views.stores().catalog().list();
    }

    @Override
    public Mono<Integer> retireAbsentMembers() {
        return ready().then(Mono.defer(joiner::retireAbsentMembers));
    }

    @Override
    public Mono<Boolean> dropStore(String name) {
        Objects.requireNonNull(name, "name");
        return ready().then(Mono.defer(() -> dropper.drop(name)));
    }

    @Override
    public Mono<Void> awaitConverged(String store, Replicas replicas, Duration timeout) {
        HandleRegistry.checkName("store", store);
        Objects.requireNonNull(replicas, "replicas");
        Objects.requireNonNull(timeout, "timeout");
        return Mono.defer(
                () -> ingress.onEventLoop(views.confirmations().await(store, replicas, timeout, What.CONVERGED)));
    }

    @Override
    public <V> ReplicatedMap<String, V> map(String name, Codec<V> values) {
        return map(name, Codecs.utf8(), values);
    }

    @Override
    public <K, V> ReplicatedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        return map(name, keys, values, MapOptions.defaults());
    }

    @Override
    public <K, V> ReplicatedMap<K, V> map(String name, Codec<K> keys, Codec<V> values, MapOptions<V> options) {
        return dataTypes.map(name, keys, values, options);
    }

    @Override
    public <E> ReplicatedSet<E> set(String name, Codec<E> elements) {
        return dataTypes.set(name, elements);
    }

    @Override
    public ReplicatedFlag flag(String name) {
        return dataTypes.flag(name);
    }

    @Override
    public ReplicatedCounter counter(String name) {
        return dataTypes.counter(name);
    }

    @Override
    public <K> KeyedCounters<K> counters(String name, Codec<K> keys, Duration timeToLive) {
        return dataTypes.counters(name, keys, timeToLive);
    }

    @Override
    public <V> ReplicatedRegister<V> register(String name, Codec<V> values) {
        return dataTypes.register(name, values);
    }

    @Override
    public <K, V> Presence<K, V> presence(String name, Codec<K> keys, Codec<V> values) {
        return dataTypes.presence(name, keys, values);
    }

    @Override
    public String toString() {
        return "Grapevine[" + config.cluster() + " " + currentState() + "]";
    }
}
