package dev.grapevine.spring.restart;

import dev.grapevine.replicated.MapChange;
import dev.grapevine.replicated.MapEvent;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A replicated map that forwards to the application's current node. */
final class RestartableMap<K, V> extends RestartableType<ReplicatedMap<K, V>> implements ReplicatedMap<K, V> {

    RestartableMap(NodeScoped<ReplicatedMap<K, V>> map) {
        super(map);
    }

    @Override
    public @Nullable V get(K key) {
        return type.get().get(key);
    }

    @Override
    public Mono<V> getLatest(K key) {
        return type.get().getLatest(key);
    }

    @Override
    public Mono<Boolean> touch(K key, Duration timeToLive) {
        return type.get().touch(key, timeToLive);
    }

    @Override
    public Map<K, V> snapshot() {
        return type.get().snapshot();
    }

    @Override
    public Mono<Void> put(K key, V value) {
        return type.get().put(key, value);
    }

    @Override
    public Mono<Void> remove(K key) {
        return type.get().remove(key);
    }

    @Override
    public Mono<Void> put(K key, V value, Replicas replicas, Duration limit) {
        return type.get().put(key, value, replicas, limit);
    }

    @Override
    public Mono<Void> remove(K key, Replicas replicas, Duration limit) {
        return type.get().remove(key, replicas, limit);
    }

    @Override
    public ReplicatedMap<K, V> majorityOnly() {
        return new RestartableMap<>(type.then(ReplicatedMap::majorityOnly));
    }

    @Override
    public ReplicatedMap<K, V> withReadYourWrites() {
        return new RestartableMap<>(type.then(ReplicatedMap::withReadYourWrites));
    }

    @Override
    public ReplicatedMap<K, V> withStrictReads() {
        return new RestartableMap<>(type.then(ReplicatedMap::withStrictReads));
    }

    @Override
    public ReplicatedMap<K, V> withLenientReads() {
        return new RestartableMap<>(type.then(ReplicatedMap::withLenientReads));
    }

    @Override
    public Flux<MapChange<K, V>> changes() {
        return type.stream(ReplicatedMap::changes);
    }

    @Override
    public Flux<MapChange<K, V>> changes(K key) {
        return type.stream(now -> now.changes(key));
    }

    @Override
    public Flux<MapChange<K, V>> changesStartingWith(K prefix) {
        return type.stream(now -> now.changesStartingWith(prefix));
    }

    @Override
    public boolean containsKey(K key) {
        return type.get().containsKey(key);
    }

    @Override
    public int size() {
        return type.get().size();
    }

    @Override
    public List<V> siblings(K key) {
        return type.get().siblings(key);
    }

    @Override
    public Map<K, V> startingWith(K prefix) {
        return type.get().startingWith(prefix);
    }

    @Override
    public Mono<Void> put(K key, V value, Duration timeToLive) {
        return type.get().put(key, value, timeToLive);
    }

    @Override
    public Mono<Void> putAll(Map<? extends K, ? extends V> entries) {
        return type.get().putAll(entries);
    }

    @Override
    public Mono<Void> putAll(Flux<? extends Map.Entry<? extends K, ? extends V>> entries) {
        return type.get().putAll(entries);
    }

    @Override
    public Mono<Void> removeAll(Collection<? extends K> keys) {
        return type.get().removeAll(keys);
    }

    @Override
    public Mono<V> update(K key, Function<@Nullable V, @Nullable V> change) {
        return type.get().update(key, change);
    }

    @Override
    public Mono<V> update(K key, Function<@Nullable V, @Nullable V> change, Function<V, Duration> timeToLive) {
        return type.get().update(key, change, timeToLive);
    }

    @Override
    public Mono<Boolean> putIfAbsent(K key, V value) {
        return type.get().putIfAbsent(key, value);
    }

    @Override
    public Mono<Boolean> touch(K key) {
        return type.get().touch(key);
    }

    @Override
    public Flux<MapEvent<K, V>> watch() {
        return type.stream(ReplicatedMap::watch);
    }

    @Override
    public Flux<MapEvent<K, V>> watchKey(K key) {
        return type.stream(now -> now.watchKey(key));
    }

    @Override
    public Flux<MapEvent<K, V>> watchStartingWith(K prefix) {
        return type.stream(now -> now.watchStartingWith(prefix));
    }
}
