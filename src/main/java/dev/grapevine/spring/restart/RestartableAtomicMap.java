package dev.grapevine.spring.restart;

import dev.grapevine.replicated.AtomicMap;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** An atomic map that forwards to the application's current node. */
@NullMarked
record RestartableAtomicMap<K, V>(NodeScoped<AtomicMap<K, V>> map) implements AtomicMap<K, V> {

    @Override
    public Mono<V> get(K key) {
        return map.get().get(key);
    }

    @Override
    public Mono<Void> put(K key, V value) {
        return map.get().put(key, value);
    }

    @Override
    public Mono<Void> put(K key, V value, Duration timeToLive) {
        return map.get().put(key, value, timeToLive);
    }

    @Override
    public Mono<V> putIfAbsent(K key, V value) {
        return map.get().putIfAbsent(key, value);
    }

    @Override
    public Mono<V> putIfAbsent(K key, V value, Duration timeToLive) {
        return map.get().putIfAbsent(key, value, timeToLive);
    }

    @Override
    public Mono<Boolean> compareAndSet(K key, @Nullable V expected, @Nullable V value) {
        return map.get().compareAndSet(key, expected, value);
    }

    @Override
    public Mono<Boolean> compareAndSet(K key, @Nullable V expected, @Nullable V value, Duration timeToLive) {
        return map.get().compareAndSet(key, expected, value, timeToLive);
    }

    @Override
    public Mono<V> update(K key, Function<@Nullable V, @Nullable V> function) {
        return map.get().update(key, function);
    }

    @Override
    public Mono<V> update(K key, Function<@Nullable V, @Nullable V> function, Duration timeToLive) {
        return map.get().update(key, function, timeToLive);
    }

    @Override
    public Mono<Boolean> remove(K key) {
        return map.get().remove(key);
    }

    @Override
    public Mono<V> getAndRemove(K key) {
        return map.get().getAndRemove(key);
    }
}
