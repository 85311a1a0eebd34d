package dev.grapevine.vertx;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.PresenceChange;
import dev.grapevine.replicated.Present;
import dev.grapevine.replicated.Replicas;
import io.vertx.core.VertxException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeListener;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/**
 * Shares this Vert.x node and its consumers with the cluster. Thread-safe.
 *
 * <p>Both are presence entries, so no survivor has to clean up after a dead node, and no node has to register again
 * after a partition. Changes are written in rounds: one runs at a time, and the next takes all that changed meanwhile.
 */
final class Registry {

    private static final Logger log = LoggerFactory.getLogger(Registry.class);
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(1);

    /**
     * An entry that keeps the store of consumers non-empty, so that the application's maps cannot take its place under
     * {@code maxStores}. It is too long for an address.
     */
    private static final String PLACEHOLDER = "-".repeat(ConsumerTable.MAX_ADDRESS_LENGTH + 1);

    private final Grapevine grapevine;
    private final Presence<String, Bytes> nodes;
    private final Presence<String, ConsumerCount> counts;
    private final ConsumerTable consumers;
    private final UpdateBarrier barrier;
    private final Disposable.Composite subscriptions = Disposables.composite();
    private final Mono<Void> leaving =
            Mono.defer(this::unlist).doOnTerminate(subscriptions::dispose).cache();

    private final Set<String> changedAddresses = new LinkedHashSet<>();
    private final List<MonoSink<Void>> nextRound = new ArrayList<>();
    private boolean isRoundRunning;
    private boolean isInfoChanged;

    private volatile boolean isJoined;
    private volatile @Nullable NodeInfo ownInfo;
    private volatile @Nullable NodeListener nodeListener;

    Registry(Grapevine grapevine) {
        this.grapevine = grapevine;
        this.nodes =
                grapevine.presence("vertx.nodes", Codecs.utf8(), Codecs.bytes()).withLenientReads();
        this.counts = grapevine
                .presence("vertx.consumers", Codecs.utf8(), ConsumerCount.CODEC)
                .withLenientReads();
        this.consumers = new ConsumerTable(counts, () -> grapevine.self().id());
        this.barrier = new UpdateBarrier(grapevine, nodes, counts, consumers);
    }

    /** Includes the epoch, because Vert.x keeps its connection to a node id even if the node has moved. */
    static String nodeId(Origin origin) {
        return origin.id() + "-" + origin.epoch();
    }

    String nodeId() {
        return nodeId(grapevine.self().origin());
    }

    ConsumerTable consumers() {
        return consumers;
    }

    void nodeListener(NodeListener listener) {
        nodeListener = listener;
    }

    boolean isActive() {
        JoinState state = grapevine.currentState();
        return isJoined && state != JoinState.LEFT && state != JoinState.STOPPED;
    }

    List<String> nodeIds() {
        Set<String> ids = new TreeSet<>();
        if (isActive()) {
            ids.add(nodeId());
            nodes.snapshot().forEach(node -> ids.add(node.key()));
        }
        return List.copyOf(ids);
    }

    Mono<Void> join() {
        return Mono.defer(barrier::serve)
                .onErrorMap(
                        IllegalStateException.class,
                        error -> new IllegalStateException(
                                "Cannot join: the Grapevine node has stopped, or serves another Vertx instance", error))
                .doOnNext(subscriptions::add)
                .then(Mono.defer(grapevine::ready))
                .doOnSuccess(none -> {
                    watch();
                    isJoined = true;
                });
    }

    private void watch() {
        Flux<?> refreshed = counts.changes().doOnNext(change -> notify(() -> consumers.refresh(change.key())));
        subscriptions.add(Flux.merge(refreshed, nodes.changes()).subscribe(change -> barrier.presenceChanged()));
        // A subscription of its own, because a node listener may block.
        Set<String> known = new HashSet<>();
        subscriptions.add(nodes.changes()
                .filter(change -> change.isGone() ? known.remove(change.key()) : known.add(change.key()))
                .subscribe(change -> notify(() -> nodeChanged(change))));
    }

    private void nodeChanged(PresenceChange<String, Bytes> change) {
        NodeListener listener = nodeListener;
        if (listener == null || change.key().equals(nodeId())) {
            return;
        }
        if (change.isGone()) {
            listener.nodeLeft(change.key());
        } else {
            listener.nodeAdded(change.key());
        }
    }

    private static void notify(Runnable listener) {
        try {
            listener.run();
        } catch (RuntimeException error) {
            log.error("A Vert.x cluster listener failed", error);
        }
    }

    /** Lists this node. It then fetches what others wrote without waiting for it, since they did not know it yet. */
    Mono<Void> announce(NodeInfo info) {
        return Mono.defer(() -> {
                    synchronized (this) {
                        checkActive();
                        ownInfo = info;
                        isInfoChanged = true;
                    }
                    return share(List.of());
                })
                .then(Mono.defer(() -> Mono.when(catchUp(nodes), catchUp(counts))));
    }

    @Nullable NodeInfo ownInfo() {
        return ownInfo;
    }

    /** Waits for an absent node until the deadline: one that resumes after a pause sends requests before it has rejoined. */
    Mono<NodeInfo> info(String nodeId, Mono<Void> deadline) {
        Mono<NodeInfo> lookup =
                Mono.defer(() -> Flux.fromIterable(nodes.get(nodeId)).next().map(Registry::decode));
        Mono<NodeInfo> returned = Flux.defer(nodes::changes)
                .filter(change -> change.key().equals(nodeId))
                .concatMap(change -> lookup)
                .takeUntilOther(deadline)
                .next();
        return lookup.switchIfEmpty(catchUp(nodes).then(lookup))
                .switchIfEmpty(returned)
                .switchIfEmpty(Mono.error(() -> new VertxException("Node " + nodeId + " is not in the cluster", true)));
    }

    /** Best effort: it fails if a member stalls. */
    private static Mono<Void> catchUp(Presence<?, ?> presence) {
        return presence.caughtUp(Replicas.all(), CATCH_UP_TIMEOUT).onErrorComplete();
    }

    Mono<Void> add(String address, RegistrationInfo registration) {
        return Mono.defer(() -> {
            synchronized (this) {
                checkActive();
                consumers.add(address, registration);
            }
            return registration.localOnly() ? Mono.empty() : share(List.of(address));
        });
    }

    Mono<Void> remove(String address, RegistrationInfo registration) {
        return Mono.defer(() -> consumers.remove(address, registration) && !registration.localOnly()
                ? share(List.of(address)).onErrorComplete(error -> !isActive())
                : Mono.empty());
    }

    private void checkActive() {
        if (!isActive()) {
            throw new IllegalStateException("This Vert.x node is not in the cluster: it has left, or not joined yet");
        }
    }

    /** Removes this node and its consumers, once. It does not fail, so that the node is stopped in any case. */
    Mono<Void> leave() {
        return leaving;
    }

    private Mono<Void> unlist() {
        List<String> addresses;
        synchronized (this) {
            boolean wasActive = isActive();
            isJoined = false;
            if (!wasActive) {
                return Mono.empty(); // the entries of a node that has stopped are gone already
            }
            ownInfo = null;
            isInfoChanged = true;
            addresses = consumers.clear();
        }
        return share(addresses)
                .doOnError(error -> log.warn("Vert.x registrations remain until the Grapevine node stops", error))
                .onErrorComplete();
    }

    /** Completes with the round that shares the current state of these addresses. */
    private Mono<Void> share(Collection<String> addresses) {
        return Mono.create(sink -> {
            synchronized (this) {
                changedAddresses.addAll(addresses);
                nextRound.add(sink);
            }
            startRound();
        });
    }

    private void startRound() {
        List<MonoSink<Void>> callers;
        List<String> addresses;
        boolean withInfo;
        NodeInfo info;
        synchronized (this) {
            if (isRoundRunning || nextRound.isEmpty()) {
                return;
            }
            isRoundRunning = true;
            callers = List.copyOf(nextRound);
            addresses = List.copyOf(changedAddresses);
            withInfo = isInfoChanged;
            info = ownInfo;
            nextRound.clear();
            changedAddresses.clear();
            isInfoChanged = false;
        }
        Flux.fromIterable(addresses)
                .flatMap(this::write)
                .collectList()
                .delayUntil(written -> withInfo ? write(info) : Mono.empty())
                .flatMap(written -> barrier.await(new Update(info != null, written)))
                .doOnError(error -> repeatInNextRound(addresses, withInfo))
                .doFinally(signal -> endRound())
                .subscribe(
                        null,
                        error -> callers.forEach(caller -> caller.error(error)),
                        () -> callers.forEach(MonoSink::success));
    }

    private synchronized void repeatInNextRound(List<String> addresses, boolean withInfo) {
        changedAddresses.addAll(addresses);
        isInfoChanged |= withInfo;
    }

    private void endRound() {
        synchronized (this) {
            isRoundRunning = false;
        }
        startRound();
    }

    private Mono<Map.Entry<String, Integer>> write(String address) {
        int count = consumers.ownCount(address);
        consumers.refresh(address);
        long epoch = grapevine.self().origin().epoch();
        Mono<Void> write = count == 0 ? counts.leave(address) : counts.enter(address, new ConsumerCount(epoch, count));
        return write.thenReturn(Map.entry(address, count));
    }

    private Mono<Void> write(@Nullable NodeInfo info) {
        if (info == null) {
            return Mono.when(counts.leave(PLACEHOLDER), nodes.leave(nodeId()));
        }
        Buffer buffer = Buffer.buffer();
        info.writeToBuffer(buffer);
        ConsumerCount one = new ConsumerCount(grapevine.self().origin().epoch(), 1);
        return counts.enter(PLACEHOLDER, one).then(nodes.enter(nodeId(), Bytes.wrap(buffer.getBytes())));
    }

    private static NodeInfo decode(Present<String, Bytes> node) {
        NodeInfo info = new NodeInfo();
        info.readFromBuffer(0, Buffer.buffer(node.value().toArray()));
        return info;
    }
}
