package dev.grapevine.spring.cache;

import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCache.Load;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.spring.support.TransactionBuffer;
import dev.grapevine.spring.support.TransactionTracker;
import dev.grapevine.spring.support.Transactions;
import dev.grapevine.spring.support.Transactions.End;
import dev.grapevine.spring.support.Waiter;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.cache.Cache;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.ContextView;

/**
 * One name of {@code grapevine.caches}: decides when a local change reaches the cluster. Methods that take a
 * {@code ContextView} accept null for a caller that cannot see its Reactor context. They return true if the change was
 * sent, and false if a transaction holds it.
 */
final class NamedCache {

    /** Stands for all keys. */
    static final Object ALL = new Object();

    /** A cache may wrap another decorated one, and both then see a miss and its put. A wrapper may be new at each call. */
    private record LayerKey(Class<?> layer, Object key) {}

    private final String name;
    private final SpringKeys keys = new SpringKeys();
    private final LocalCaches local;
    private final MissTracker misses = new MissTracker();
    private final PutClassifier puts = new PutClassifier();
    private final BooleanSupplier isWarmingUp;
    private final Scheduler timer;
    private final LongSupplier clock;
    private final TransactionTracker transactions;
    private final SingletonSupplier<SharedCache<Object>> shared;
    private final EvictionWaiter waiter;
    private final Mono<Void> confirmation;
    private volatile boolean registered;

    /** Asks for no bean yet: the node may depend on a bean that uses the cache. */
    NamedCache(
            String name,
            Supplier<SharedCaches> caches,
            TransactionTracker transactions,
            Scheduler timer,
            EvictionWaiter waiter,
            BooleanSupplier isWarmingUp) {
        this.name = name;
        this.isWarmingUp = isWarmingUp;
        this.waiter = waiter;
        this.confirmation = waiter.confirmationOf(this);
        this.timer = timer;
        this.clock = () -> timer.now(TimeUnit.NANOSECONDS);
        this.local = new LocalCaches(name, keys, clock);
        this.transactions = transactions;
        this.shared = SingletonSupplier.of(() -> register(caches.get()));
    }

    private SharedCache<Object> register(SharedCaches caches) {
        try {
            SharedCache<Object> cache = caches.registerTracked(name, keys, local::evict, local::clear);
            registered = true;
            return cache;
        } catch (IllegalArgumentException wrong) {
            throw new InvalidConfigurationPropertyValueException(
                    "grapevine.caches", name, String.valueOf(wrong.getMessage()));
        }
    }

    SharedCache<Object> shared() {
        return shared.obtain();
    }

    boolean isRegistered() {
        return registered;
    }

    Scheduler timer() {
        return timer;
    }

    EvictionWaiter waiter() {
        return waiter;
    }

    /** One instance, so that a transaction awaits it once however many keys it evicts. */
    Mono<Void> confirmation() {
        return confirmation;
    }

    LocalCaches local() {
        return local;
    }

    /** Must precede storing a key, so that its remote evictions can be decoded. */
    void learn(Object key) {
        keys.learn(key);
    }

    void missed(Cache target, Object key, Load<Object> load) {
        misses.missed(key, load, clock.getAsLong());
        puts.missed(new LayerKey(target.getClass(), key), caller(), clock.getAsLong());
    }

    /** Notes that this thread loads a key without a direct put, which its misses therefore do not await. */
    void loadsWithoutPut(Cache target, Object key) {
        puts.withdraw(new LayerKey(target.getClass(), key), caller());
    }

    /** Pairs a direct put with the misses before it. */
    PutClassifier.Kind classifyPut(Cache target, Object key) {
        PutClassifier.Kind kind = puts.classify(new LayerKey(target.getClass(), key), caller(), clock.getAsLong());
        return isWarmingUp.getAsBoolean() ? PutClassifier.Kind.LOAD : kind;
    }

    private static @Nullable Thread caller() {
        return Waiter.mayBlock() ? Thread.currentThread() : null;
    }

    /** The load whose result a put by hand stores. */
    Load<Object> loadOf(Object key) {
        Load<Object> load = misses.answer(key, clock.getAsLong());
        return load == null ? shared().beginLoad() : load;
    }

    /** Stores a loaded value unless it is stale. */
    void store(Load<Object> load, Cache target, Object key, @Nullable Object value) {
        learn(key);
        load.store(key, () -> local.write(() -> target.put(key, value)));
    }

    /** Stores a new value, and evicts the key from all other caches at the commit. */
    boolean replace(
            Load<Object> load, Cache target, Object key, @Nullable Object value, @Nullable ContextView context) {
        learn(key);
        // Puts again at the commit, since a concurrent load may have stored the previous row meanwhile.
        Runnable replace = () -> load.replace(key, () -> {
            local.evictExcept(target.getNativeCache(), key);
            local.write(() -> target.put(key, value));
        });
        Consumer<End> atEnd = end -> {
            if (end == End.COMMITTED) {
                replace.run();
            } else {
                evictNow(key);
            }
        };
        if (atEnd(context, atEnd)) {
            store(load, target, key, value);
            return false;
        }
        repeatIfUnsure(key, context);
        replace.run();
        return true;
    }

    /** Replaces for a call of Spring's {@code Cache}, which waits no more than {@link #evictDirectly} does. */
    void replaceDirectly(Load<Object> load, Cache target, Object key, @Nullable Object value) {
        if (replace(load, target, key, value, null)) {
            waiter.leaveToResponses(this);
        }
    }

    /** Evicts a key or {@link #ALL} on all instances: at the end of the transaction, or now if there is none. */
    boolean evict(Object key, @Nullable ContextView context) {
        if (evictAtEnd(key, context)) {
            return false;
        }
        repeatIfUnsure(key, context);
        evictNow(key);
        return true;
    }

    /** Evicts for a call of Spring's {@code Cache}, which does not wait so that a loop of them waits once. */
    void evictDirectly(Object key) {
        if (evict(key, null)) {
            waiter.leaveToResponses(this);
        }
    }

    /** Like {@link #evict}, but without a transaction this instance keeps what it holds. */
    boolean evictElsewhere(Object key, @Nullable ContextView context) {
        if (evictAtEnd(key, context)) {
            return false;
        }
        repeatIfUnsure(key, context);
        if (key == ALL) {
            shared().clearElsewhere();
        } else {
            shared().evictElsewhere(key);
        }
        return true;
    }

    /** After a rollback too, since the write may have been made outside the transaction. */
    private boolean evictAtEnd(Object key, @Nullable ContextView context) {
        return atEnd(context, end -> evictNow(key));
    }

    private boolean atEnd(@Nullable ContextView context, Consumer<End> action) {
        TransactionBuffer buffer = Transactions.current(context);
        if (buffer != null) {
            buffer.addEviction(action, confirmation);
        }
        return buffer != null;
    }

    private void repeatIfUnsure(Object key, @Nullable ContextView context) {
        if (context == null && transactions.hasSeenReactive()) {
            transactions.atEndOfEachReactive(this, Repetition::new, repetition -> repetition.add(key));
        }
    }

    /** Repeats an eviction that was sent. What a transaction cached before its rollback is wrong here only. */
    void ended(Object key, End end) {
        if (end != End.ROLLED_BACK) {
            evictNow(key);
            waiter.leaveToResponses(this);
        } else if (key == ALL) {
            local.clear();
        } else {
            local.evict(key);
        }
    }

    /** Evicts a key or {@link #ALL} on all instances, regardless of transactions. */
    void evictNow(Object key) {
        if (key == ALL) {
            shared().clear();
        } else {
            shared().evict(key);
        }
    }

    /** The evictions that may belong to one reactive transaction. */
    private static final class Repetition implements Consumer<End> {

        private static final int MAX_KEYS = 10_000;

        private final NamedCache cache;
        private final Set<Object> keys = new LinkedHashSet<>();

        Repetition(NamedCache cache) {
            this.cache = cache;
        }

        void add(Object key) {
            if (key == ALL || keys.size() >= MAX_KEYS || keys.contains(ALL)) {
                keys.clear();
                keys.add(ALL);
            } else {
                keys.add(key);
            }
        }

        /** Never throws, since that would fail a transaction that may be unrelated. */
        @Override
        public void accept(End end) {
            try {
                keys.forEach(key -> cache.ended(key, end));
            } catch (RuntimeException failure) {
                LoggerFactory.getLogger(NamedCache.class)
                        .warn("Cache {}: an eviction failed after a transaction", cache.name, failure);
            }
        }
    }
}
