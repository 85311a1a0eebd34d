package dev.grapevine.cache;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A shared cache evicts keys on all instances that have registered a cache of the same name.
 *
 * <p>It clears itself where it may have missed an eviction: after a gap, when an instance has died, when the next one joins after
 * that, and when a key cannot be read. It evicts each key once more a second or two later, since a load that began before the change
 * may have put the old value back.
 *
 * <p>Any thread may use it. No method waits for other instances.
 *
 * @param <K> type of the keys
 */
public final class SharedCache<K> {

    /** These events are counted. */
    public enum Event {
        /** An eviction was sent to the others. Clearing the cache is one. */
        SENT,
        /** An eviction of another instance was made here. */
        RECEIVED,
        /** The whole cache was cleared here, because another instance did so or because an eviction may have been missed. */
        CLEARED,
        /** A key could not be written or read, an eviction threw, or a message could not be sent. */
        FAILED
    }

    private static final Logger LOG = LoggerFactory.getLogger(SharedCache.class);

    private final Grapevine grapevine;
    private final String name;
    private final Codec<K> codec;
    private final Consumer<? super K> evict;
    private final Runnable clear;
    private final Topic<Eviction> topic;
    private final Tally tally;
    private final Telling telling;
    private final Forgetting<K> forgetting;
    private final Map<String, SharedCache<?>> registered;
    private Disposable following = Disposables.disposed();
    private volatile boolean everChanged;

    SharedCache(
            Grapevine grapevine,
            Scheduler scheduler,
            String name,
            Codec<K> codec,
            Consumer<? super K> evict,
            Runnable clear,
            Map<String, SharedCache<?>> registered) {
        this.grapevine = grapevine;
        this.name = name;
        this.codec = codec;
        this.evict = evict;
        this.clear = clear;
        this.registered = registered;
        this.topic = grapevine.topic("grapevine.cache." + name, Eviction.CODEC);
        this.tally = new Tally(name);
        this.telling = new Telling(topic, scheduler, this::isStopped, tally);
        this.forgetting = new Forgetting<>(scheduler, evict, clear, tally);
    }

    /**
     * Returns the name by which the instances know the cache.
     *
     * @return the name
     */
    public String name() {
        return name;
    }

    /**
     * Counts how often an event has happened since the cache was registered.
     *
     * @param event the event
     * @return the count
     */
    public long count(Event event) {
        return tally.count(event);
    }

    /**
     * Evicts a key on all instances, on this one before the call returns.
     *
     * @param key the key
     */
    public void evict(K key) {
        changed(key);
        evict.accept(key);
    }

    /** Clears the cache on all instances, on this one before the call returns. */
    public void clear() {
        changed(Keys.all(), Keys.all());
        clear.run();
    }

    /**
     * Evicts a key on the other instances after this one has put a new value into its cache.
     *
     * <p>It is evicted here too, a second or two later.
     *
     * @param key the key
     */
    public void changed(K key) {
        changed(Keys.of(key), written(key));
    }

    /**
     * Stops hearing the others, so that another cache can be registered by this name.
     *
     * <p>Spring calls this for a bean that it destroys, such as one that it makes anew in a refresh scope.
     */
    public synchronized void close() {
        registered.remove(name, this);
        following.dispose();
    }

    private void changed(Keys<K> here, Keys<Bytes> there) {
        everChanged = true;
        telling.tell(there);
        forgetting.again(here);
    }

    private Keys<Bytes> written(K key) {
        try {
            return Keys.of(codec.encode(key));
        } catch (RuntimeException | LinkageError failure) {
            tally.failed("a key cannot be written, so the others clear it", failure);
            return Keys.all();
        }
    }

    private Keys<K> read(Keys<Bytes> written) {
        Keys<K> keys = written.isAll() ? Keys.all() : new Keys<>();
        for (Bytes key : written.named()) {
            try {
                keys.add(codec.decode(key));
            } catch (RuntimeException | LinkageError failure) {
                tally.failed("a key cannot be read, so the cache is cleared", failure);
                keys.addAll();
            }
        }
        return keys;
    }

    Mono<Void> flush() {
        return telling.flush();
    }

    private boolean isStopped() {
        return isMocked() || grapevine.currentState() == JoinState.STOPPED;
    }

    /** A mock, which a test may have in place of the node, has none of the states, and nothing that it gives ever completes. */
    private boolean isMocked() {
        @Nullable JoinState state = grapevine.currentState();
        return Stream.of(JoinState.values()).noneMatch(known -> known == state);
    }

    /** Follows the others for as long as the node runs, unless it does so already. */
    synchronized void follow() {
        if (following.isDisposed() && !isMocked()) {
            Company company = new Company();
            following = Mono.when(
                            topic.with(SubscriberOptions.DEFAULT.withOwnMessages(false))
                                    .deliveries()
                                    .doOnNext(this::heard),
                            grapevine.membership().doOnNext(company::changed))
                    .subscribe(nothing -> {}, failure -> LOG.error("Cache {} hears the others no more", name, failure));
        }
    }

    private void heard(Delivery<Eviction> delivery) {
        if (!(delivery instanceof Message<Eviction> message)) {
            missed();
            return;
        }
        Origin self = grapevine.self().origin();

        Eviction eviction = message.value();
        Keys<K> keys = eviction.newcomers().contains(self) ? Keys.all() : read(eviction.keys());
        tally.add(Event.RECEIVED, keys.count());
        forget(keys);
    }

    private void missed() {
        forget(Keys.all());
    }

    private void forget(Keys<K> keys) {
        if (keys.isAll()) {
            tally.add(Event.CLEARED, 1);
        }
        forgetting.forget(keys);
    }

    /** Who else is there, as one subscription sees it. */
    private final class Company {

        private final Map<MemberId, Origin> others = new HashMap<>();

        /** Whether this instance was alone or cut off since it last met somebody: others may have said what it did not hear. */
        private boolean apart = true;

        void changed(MembershipEvent event) {
            Origin origin = event.member().origin();
            if (origin.equals(grapevine.self().origin())) {
                return;
            }
            switch (event.type()) {
                case LEFT -> others.remove(origin.id());
                case DIED -> {
                    others.remove(origin.id());
                    apart = true;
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
            if (apart || earlier != null) { // an earlier life ended without a word
                apart = false;
                missed();
            }
            if (everChanged) { // it may have missed what was evicted here before
                telling.greet(origin);
            }
        }
    }
}
