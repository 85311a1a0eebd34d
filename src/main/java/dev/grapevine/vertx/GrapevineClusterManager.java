package dev.grapevine.vertx;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.replicated.Replicas;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Timer;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeListener;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A Vert.x 5 cluster manager that keeps nodes, event bus registrations and asynchronous maps in Grapevine.
 *
 * <pre>{@code
 * ClusterManager manager = new GrapevineClusterManager(Grapevine.builder("orders").seeds("10.0.0.1").secret(secret));
 * Future<Vertx> vertx = Vertx.builder().withClusterManager(manager).buildClustered();
 * }</pre>
 *
 * <p>Grapevine has no consensus. Atomic counters and high availability are therefore refused, locks must be {@linkplain
 * #enableLocks enabled}, and the conditional writes of a map are atomic on one node only. A manager serves one {@code
 * Vertx} instance, once. See {@code docs/guide/vertx.md}.
 *
 * <p>Members without Vert.x can join, and are not listed as Vert.x nodes. A {@code NodeListener} runs on a Grapevine
 * thread, and may block. The order of its events can differ between nodes.
 *
 * <p>A node can have 262,144 consumers, and a clustered address can have 1,024 characters. If a member does not
 * respond, the first registration or map write waits 3 s for it, and later writes wait 100 ms.
 *
 * <p>A map name can have 118 characters, and a node can have 65,536 pending writes. {@code Serializable} values can be
 * 20 levels deep. Concurrent collections and {@code EnumSet} are refused by default. The event bus uses two of the
 * node's stores.
 *
 * <p>A Vert.x map is the replicated map {@code vertx.map.<name>}. A lock is renewed until it is released or Vert.x
 * closes, even if its verticle is undeployed. In partial-view mode, registrations and map writes dial all members, and
 * a starting node may learn of a registration late.
 */
public final class GrapevineClusterManager implements ClusterManager {

    private static final String ANY_ADDRESS = "0.0.0.0";

    private final Grapevine grapevine;
    private final boolean ownsNode;
    private final Registry registry;
    private final MapWriter mapWriter = new MapWriter();

    private volatile @Nullable Vertx vertx;
    private volatile @Nullable String bindHost;
    private volatile @Nullable LeaseLocks locks;

    /**
     * Creates a manager with a node of its own, which starts and stops with Vert.x.
     *
     * @param builder the configuration of the node
     */
    public GrapevineClusterManager(GrapevineBuilder builder) {
        this(builder.build(), true);
    }

    /**
     * Creates a manager on the application's node. Vert.x starts the node if necessary. Closing Vert.x removes its
     * registrations, and leaves the node running.
     *
     * @param grapevine the node, which can serve one {@code Vertx} instance at a time
     */
    public GrapevineClusterManager(Grapevine grapevine) {
        this(grapevine, false);
    }

    private GrapevineClusterManager(Grapevine grapevine, boolean ownsNode) {
        this.grapevine = grapevine;
        this.ownsNode = ownsNode;
        this.registry = new Registry(grapevine);
    }

    /** {@return the node, for topics, queues and replicated state} */
    public Grapevine grapevine() {
        return grapevine;
    }

    /**
     * Backs Vert.x's cluster-wide locks with {@linkplain Grapevine#leases leases}. Vert.x cannot cancel a holder whose
     * lease is lost, so each lock also implements {@link dev.grapevine.lease.Lease}, for its token and validity.
     *
     * @param rule the rule, as for {@link Grapevine#leases}
     * @return this manager
     * @throws IllegalStateException if Vert.x already uses this manager
     */
    public synchronized GrapevineClusterManager enableLocks(Replicas rule) {
        if (vertx != null) {
            throw new IllegalStateException("Enable locks before the cluster manager is passed to Vert.x");
        }
        locks = new LeaseLocks(grapevine.leases(rule).withReleaseDelay(Duration.ZERO));
        return this;
    }

    @Override
    public synchronized void init(Vertx vertx) {
        if (this.vertx != null) {
            throw new IllegalStateException(
                    "This cluster manager already belongs to a Vertx instance. Create one for each instance");
        }
        this.vertx = vertx;
    }

    @Override
    public void join(Completable<Void> promise) {
        Mono<Void> findBindHost = Mono.create(
                sink -> vertx().executeBlocking(this::findBindHost, false).onComplete(host -> {
                    bindHost = host.result();
                    sink.success();
                }));
        complete(Mono.defer(grapevine::start).then(findBindHost).then(registry.join()), promise);
    }

    /** Behind NAT the advertised address belongs to no local interface. */
    private String findBindHost() {
        String host = grapevine.self().address().host();
        try {
            InetAddress address = InetAddress.getByName(host);
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null
                    ? host
                    : ANY_ADDRESS;
        } catch (IOException unresolved) {
            return ANY_ADDRESS;
        }
    }

    @Override
    public void leave(Completable<Void> promise) {
        LeaseLocks enabled = locks;
        if (enabled != null) {
            enabled.close();
        }
        Mono<Void> stop = ownsNode ? Mono.defer(grapevine::stop) : Mono.empty();
        complete(registry.leave().then(stop), promise);
    }

    @Override
    public boolean isActive() {
        return registry.isActive();
    }

    @Override
    public @Nullable String clusterHost() {
        return bindHost;
    }

    @Override
    public @Nullable String clusterPublicHost() {
        return bindHost == null ? null : grapevine.self().address().host();
    }

    @Override
    public String getNodeId() {
        return registry.nodeId();
    }

    @Override
    public List<String> getNodes() {
        return registry.nodeIds();
    }

    @Override
    public void nodeListener(NodeListener listener) {
        registry.nodeListener(listener);
    }

    @Override
    public void setNodeInfo(NodeInfo nodeInfo, Completable<Void> promise) {
        EventBusInspector.warnIfOpen(vertx(), Objects.requireNonNullElse(bindHost, ANY_ADDRESS));
        complete(registry.announce(nodeInfo), promise);
    }

    @Override
    public @Nullable NodeInfo getNodeInfo() {
        return registry.ownInfo();
    }

    @Override
    public void getNodeInfo(String nodeId, Completable<NodeInfo> promise) {
        Mono<Void> deadline = Mono.create(sink -> {
            Timer timer = vertx().timer(UpdateBarrier.TIMEOUT.toMillis());
            sink.onCancel(timer::cancel);
            timer.onComplete(ended -> sink.success());
        });
        complete(registry.info(nodeId, deadline), promise);
    }

    @Override
    public void registrationListener(RegistrationListener listener) {
        registry.consumers().listener(listener);
    }

    @Override
    public void addRegistration(String address, RegistrationInfo registration, Completable<Void> promise) {
        complete(registry.add(address, registration), promise);
    }

    @Override
    public void removeRegistration(String address, RegistrationInfo registration, Completable<Void> promise) {
        complete(registry.remove(address, registration), promise);
    }

    @Override
    public void getRegistrations(String address, Completable<List<RegistrationInfo>> promise) {
        // Synchronous, because Vert.x drops the messages that wait for a lookup if their address empties meanwhile.
        promise.succeed(registry.consumers().get(address));
    }

    @Override
    public <K, V> void getAsyncMap(String name, Completable<AsyncMap<K, V>> promise) {
        complete(Mono.fromSupplier(() -> new ReplicatedAsyncMap<>(vertx(), grapevine, name, mapWriter)), promise);
    }

    /**
     * Refuses. Vert.x uses this map for high availability, which requires that all nodes agree on the order of failures.
     *
     * @throws UnsupportedOperationException always
     */
    @Override
    public <K, V> Map<K, V> getSyncMap(String name) {
        throw new UnsupportedOperationException("Cannot open the synchronous map '" + name
                + "': Grapevine supports neither such maps nor Vert.x high availability, which could deploy a verticle"
                + " twice. Turn off VertxOptions.setHAEnabled, or use getAsyncMap");
    }

    /** Fails the promise with {@link UnsupportedOperationException} unless locks are {@linkplain #enableLocks enabled}. */
    @Override
    public void getLockWithTimeout(String name, long timeout, Completable<Lock> promise) {
        LeaseLocks enabled = locks;
        if (enabled == null) {
            promise.fail(new UnsupportedOperationException("Cannot acquire the cluster-wide lock '" + name
                    + "': no rule for partitions has been chosen. Call GrapevineClusterManager.enableLocks"));
        } else {
            complete(enabled.acquire(name, timeout), promise);
        }
    }

    /** Fails the promise with {@link UnsupportedOperationException}. */
    @Override
    public void getCounter(String name, Completable<Counter> promise) {
        promise.fail(new UnsupportedOperationException("Cannot open the atomic counter '" + name
                + "': Grapevine has no consensus. Use getLocalCounter, or Grapevine.counter for an eventually"
                + " consistent total"));
    }

    private Vertx vertx() {
        return Objects.requireNonNull(vertx, "Pass the cluster manager to VertxBuilder.withClusterManager first");
    }

    /** Runs an operation, and completes the promise on the caller's context. */
    private <T> void complete(Mono<T> operation, Completable<T> promise) {
        Context context = vertx().getOrCreateContext();
        operation
                .singleOptional()
                .subscribe(
                        result -> runOn(context, () -> promise.succeed(result.orElse(null))),
                        error -> runOn(context, () -> promise.fail(error)));
    }

    private static void runOn(Context context, Runnable task) {
        try {
            context.runOnContext(unused -> task.run());
        } catch (RejectedExecutionException closed) {
            task.run();
        }
    }
}
