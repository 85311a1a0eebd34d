package dev.grapevine.cache;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import dev.grapevine.codec.Codecs;
import dev.grapevine.internal.InternalNames;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.request.RequestService;
import dev.grapevine.runtime.call.PeerConfirmer;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A handle that evicts keys on all instances that have registered a cache with the same name.
 *
 * <p>The local cache is cleared whenever it may have missed an eviction: after a gap, when an instance has died, when
 * the next instance joins after that, and when a key cannot be decoded. A {@link Load} keeps a value that was read
 * before an eviction out of the cache.
 *
 * <p>This class is thread-safe. Evicting does not wait for other instances; {@link #awaitPeers} does.
 *
 * @param <K> the type of the keys
 */
public final class SharedCache<K> {

    /** The events that {@link SharedCache#count} reports. */
    public enum Event {
        /** An eviction was sent to the other instances. A clear counts as one. */
        SENT,
        /** An eviction from another instance was applied locally. */
        RECEIVED,
        /** The local cache was cleared, because another instance cleared it or an eviction may have been missed. */
        CLEARED,
        /** A key could not be encoded or decoded, an eviction threw, or a message could not be sent. */
        FAILED
    }

    private static final Logger LOG = LoggerFactory.getLogger(SharedCache.class);
    private static final Duration MIN_TIMEOUT = Duration.ofMillis(1);

    private final Grapevine grapevine;

    /** A mocked node reports no real state, and its publishers never complete. */
    private final boolean isMock;

    private final Scheduler scheduler;
    private final String name;
    private final Codec<K> codec;
    private final Consumer<? super K> evict;
    private final Runnable clear;
    private final Topic<Eviction> topic;
    private final CacheStats stats;
    private final EvictionPublisher publisher;
    private final EvictionTracker tracker;
    private final RequestService<String, String> service;
    private final PeerConfirmer<String> confirmer;
    private final Map<String, SharedCache<?>> registered;

    /** Local and remote evictions, by {@link #sequence}. Guards both. */
    private final EvictionLog evictions = new EvictionLog();

    private volatile long sequence;

    /** When the cache was last known to be empty; no earlier eviction matters. */
    private volatile long clearedAt;

    private Disposable subscription = Disposables.disposed();
    private volatile MembershipTracker membership = new MembershipTracker();

    SharedCache(
            Grapevine grapevine,
            Scheduler scheduler,
            String name,
            Codec<K> codec,
            Consumer<? super K> evict,
            Runnable clear,
            Map<String, SharedCache<?>> registered,
            LongSupplier numbers) {
        this.grapevine = grapevine;
        @Nullable JoinState state = grapevine.currentState();
        this.isMock = Stream.of(JoinState.values()).noneMatch(known -> known == state);
        this.scheduler = scheduler;
        this.clearedAt = now();
        this.name = name;
        this.codec = codec;
        this.evict = evict;
        this.clear = clear;
        this.registered = registered;
        this.topic = grapevine.topic(InternalNames.CACHE_PREFIX + name, Eviction.CODEC);
        this.stats = new CacheStats(name);
        this.publisher = new EvictionPublisher(
                topic, scheduler, this::isStopped, () -> grapevine.currentState() == JoinState.LEFT, stats, numbers);
        this.tracker = new EvictionTracker(scheduler, this::missed);
        this.service = grapevine.service(InternalNames.CACHE_PREFIX + name, Codecs.utf8(), Codecs.utf8());
        this.confirmer = new PeerConfirmer<>(
                service,
                () -> Long.toString(publisher.sendPending()),
                grapevine::self,
                grapevine::maxLinks,
                Duration.ZERO,
                scheduler);
    }

    /**
     * Returns the cluster-wide name of the cache.
     *
     * @return the name
     */
    public String name() {
        return name;
    }

    /**
     * Returns how often an event has occurred since the cache was registered.
     *
     * @param event the event
     * @return the count
     */
    public long count(Event event) {
        return stats.count(event);
    }

    /**
     * Starts tracking a load. Call it before reading or writing the source of the value. A load that is abandoned needs
     * no clean-up.
     *
     * @return the load
     */
    public Load<K> beginLoad() {
        return new Load<>(this);
    }

    /**
     * A load in flight. Its value must not be stored if the key has been evicted since the load began.
     *
     * @param <K> the type of the keys
     */
    public static final class Load<K> {

        private final SharedCache<K> cache;
        private final long began;

        private Load(SharedCache<K> cache) {
            this.cache = cache;
            this.began = cache.sequence;
        }

        /**
         * Returns whether no eviction of the key, local or received, has occurred since this load began.
         *
         * @param key the key
         * @return false if the loaded value may be stale, which is also assumed after evictions of 10,000 other keys
         */
        public boolean isCurrent(K key) {
            if (cache.sequence == began) {
                return true;
            }
            EvictionKeys<Bytes> encoded = cache.encoded(key, failure -> {});
            synchronized (cache.evictions) {
                return !cache.evictions.evictedAfter(began, encoded);
            }
        }

        /**
         * Stores a value that was read from the source, unless it may be stale.
         *
         * @param key the key
         * @param put puts the value into the local cache
         */
        public void store(K key, Runnable put) {
            if (isCurrent(key)) {
                put.run();
                if (!isCurrent(key)) { // an eviction overtook the put
                    cache.evict.accept(key);
                }
            }
        }

        /**
         * Stores a value that was written to the source, and evicts its key on the other instances. After a concurrent
         * change the key is evicted here too, since either write may be the later one.
         *
         * @param key the key
         * @param put puts the value into the local cache
         */
        public void replace(K key, Runnable put) {
            EvictionKeys<Bytes> encoded = cache.encoded(key);
            boolean concurrent;
            Load<K> rest;
            synchronized (cache.evictions) {
                concurrent = cache.evictions.evictedAfter(began, encoded);
                cache.invalidateLoads(encoded);
                rest = cache.beginLoad();
            }
            cache.publisher.send(encoded);
            if (concurrent) {
                cache.evict.accept(key);
            } else {
                rest.store(key, put);
            }
        }
    }

    /**
     * Evicts a key on all instances. The local eviction completes before this method returns.
     *
     * @param key the key
     */
    public void evict(K key) {
        publish(encoded(key));
        evict.accept(key);
    }

    /** Clears the cache on all instances. The local cache is cleared before this method returns. */
    public void clear() {
        publish(EvictionKeys.all());
        clear.run();
    }

    /**
     * Evicts a key on the other instances only. Loads in flight here are not affected.
     *
     * @param key the key
     */
    public void evictElsewhere(K key) {
        publisher.send(encoded(key));
    }

    /** Clears the cache on the other instances only. Loads in flight here are not affected. */
    public void clearElsewhere() {
        publisher.send(EvictionKeys.all());
    }

    /**
     * Waits until the other instances have applied the evictions that this instance has made so far, so that a read on
     * any of them sees the change. Call it once after a bulk of evictions.
     *
     * <p>An instance that misses the timeout is not waited for again until it answers in time. Nor are instances that
     * are leaving, or any if they exceed {@link Grapevine#maxLinks()}.
     *
     * @param timeout the longest wait, which is checked every 50 ms
     * @return a {@code Mono} that completes when all have confirmed or the timeout has passed, and does not fail
     */
    public Mono<Void> awaitPeers(Duration timeout) {
        return Mono.defer(() -> isStopped() || publisher.latest() == 0
                ? Mono.empty()
                : confirmer.confirm(timeout.compareTo(MIN_TIMEOUT) < 0 ? MIN_TIMEOUT : timeout, peer -> false));
    }

    /**
     * Stops receiving evictions and releases the name, so that another cache can be registered with it.
     *
     * <p>Spring calls this when it destroys the bean, for example to recreate it in a refresh scope.
     */
    public synchronized void close() {
        registered.remove(name, this);
        subscription.dispose();
    }

    private void publish(EvictionKeys<Bytes> encoded) {
        invalidateLoads(encoded);
        publisher.send(encoded);
    }

    /** Must precede the eviction: a put that follows it then sees that its load is stale. */
    private void invalidateLoads(EvictionKeys<Bytes> encoded) {
        synchronized (evictions) {
            long next = sequence + 1;
            evictions.record(encoded, next);
            sequence = next;
        }
    }

    private long now() {
        return scheduler.now(TimeUnit.NANOSECONDS);
    }

    private EvictionKeys<Bytes> encoded(K key) {
        return encoded(
                key,
                failure -> stats.failed("failed to encode a key, so the other instances clear the cache", failure));
    }

    private EvictionKeys<Bytes> encoded(K key, Consumer<Throwable> onFailure) {
        try {
            return EvictionKeys.of(codec.encode(key));
        } catch (RuntimeException | LinkageError failure) {
            onFailure.accept(CodecException.redact(failure));
            return EvictionKeys.all();
        }
    }

    private EvictionKeys<K> read(EvictionKeys<Bytes> encoded) {
        EvictionKeys<K> keys = encoded.isAll() ? EvictionKeys.all() : new EvictionKeys<>();
        for (Bytes key : encoded.named()) {
            try {
                keys.add(codec.decode(key));
            } catch (RuntimeException | LinkageError failure) {
                stats.failed("failed to decode a key, so the cache is cleared", CodecException.redact(failure));
                keys.addAll();
            }
        }
        return keys;
    }

    Mono<Void> flush() {
        return publisher.flush();
    }

    long latestEviction() {
        return publisher.latest();
    }

    Mono<Void> awaitEviction(Origin origin, long number) {
        return tracker.await(origin, number);
    }

    private boolean isStopped() {
        return isMock || grapevine.currentState() == JoinState.STOPPED;
    }

    /** Subscribes to remote evictions and membership events until the node stops, unless already subscribed. */
    synchronized void follow() {
        if (subscription.isDisposed() && !isMock) {
            membership = new MembershipTracker();
            subscription = Mono.when(
                            topic.with(SubscriberOptions.defaults().withOwnMessages(false))
                                    .deliveries()
                                    .doOnNext(this::received),
                            grapevine.membership().doOnNext(membership::changed))
                    .or(confirmEvictions().then(Mono.never()))
                    .subscribe(
                            nothing -> {},
                            failure -> LOG.error(
                                    "Cache {}: stopped receiving evictions from other instances", name, failure));
        }
    }

    /** Answers until cancelled. An instance that cannot serve, as while it stops, is not asked. */
    private Mono<Void> confirmEvictions() {
        return service.serve(request -> tracker.awaitReceipt(request.sender().origin(), Long.parseLong(request.value()))
                        .then(Mono.<String>empty()))
                .flatMap(serving -> Mono.<Void>never().doOnCancel(serving::dispose))
                .onErrorComplete(IllegalStateException.class);
    }

    /** Clears the cache for the join now, in case the membership event is still on its way to this subscriber. */
    void catchUp() {
        if (grapevine.members().size() > 1) {
            membership.joined();
        }
    }

    private void received(Delivery<Eviction> delivery) {
        if (!(delivery instanceof Message<Eviction> message)) {
            if (delivery instanceof Gap<Eviction> gap && gap.isOpenEnded()) {
                membership.maybePartitioned = true;
            }
            missed();
            return;
        }
        Eviction eviction = message.value();
        EvictionKeys<Bytes> encoded = new EvictionKeys<>();
        encoded.add(eviction.keys());
        boolean isNewcomer = eviction.newcomers().contains(grapevine.self().origin());
        if (isNewcomer) {
            Eviction.History history = eviction.history();
            encoded.add(history != null ? history.within(now() - clearedAt) : EvictionKeys.all());
        }
        EvictionKeys<K> keys = read(encoded);
        evictLocally(keys, encoded);
        stats.add(Event.RECEIVED, keys.count());
        Eviction.Range range = eviction.range();
        boolean coversEarlier = isNewcomer || keys.isAll();
        tracker.applied(message.publisher(), coversEarlier ? new Eviction.Range(0, range.last()) : range);
    }

    private void missed() {
        evictLocally(EvictionKeys.all(), EvictionKeys.all());
    }

    /** May block while the cache waits for a load of one of the keys. */
    private void evictLocally(EvictionKeys<K> keys, EvictionKeys<Bytes> encoded) {
        long began = now();
        invalidateLoads(keys.isAll() ? EvictionKeys.all() : encoded);
        keys.named().forEach(key -> attempt(() -> evict.accept(key)));
        if (keys.isAll()) {
            attempt(clear);
            clearedAt = began;
            stats.add(Event.CLEARED, 1);
        }
    }

    private void attempt(Runnable eviction) {
        try {
            eviction.run();
        } catch (RuntimeException failure) {
            stats.failed("an eviction failed", CodecException.redact(failure)); // it may decode the key, or quote it
        }
    }

    /** Tracks the other members for one subscription, and clears the cache when evictions may have been missed. */
    private final class MembershipTracker {

        private final Map<MemberId, Origin> others = new HashMap<>();

        /** Whether a member has died or been cut off in its shutdown since the last one joined, as in a partition. */
        private volatile boolean maybePartitioned;

        private boolean joined;

        /** Clears the cache at the first contact with the cluster, and returns when that is done. */
        synchronized void joined() {
            if (!joined) {
                joined = true;
                missed();
            }
        }

        void changed(MembershipEvent event) {
            Origin origin = event.member().origin();
            if (origin.equals(grapevine.self().origin())) {
                return;
            }
            switch (event.type()) {
                case LEFT -> others.remove(origin.id());
                case DIED -> {
                    others.remove(origin.id());
                    maybePartitioned = true;
                    missed();
                }
                default -> present(origin);
            }
        }

        private void present(Origin origin) {
            Origin earlier = others.put(origin.id(), origin);
            if (origin.equals(earlier)) {
                return;
            }
            joined();
            if (maybePartitioned || earlier != null) { // the member's previous epoch ended without a leave
                maybePartitioned = false;
                missed();
            }
            publisher.sendHistoryTo(origin);
        }
    }
}
