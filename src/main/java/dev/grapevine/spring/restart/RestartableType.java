package dev.grapevine.spring.restart;

import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.PresenceChange;
import dev.grapevine.replicated.Present;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.Replicated;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.replicated.SetChange;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The base class of replicated data types that forward to the application's current node. */
abstract class RestartableType<T extends Replicated> implements Replicated {

    final NodeScoped<T> type;

    RestartableType(NodeScoped<T> type) {
        this.type = type;
    }

    @Override
    public String name() {
        return type.get().name();
    }

    @Override
    public Mono<Void> caughtUp(Replicas replicas, Duration limit) {
        return type.get().caughtUp(replicas, limit);
    }

    @Override
    public Mono<Void> awaitConverged(Duration limit) {
        return type.get().awaitConverged(limit);
    }

    static final class OfSet<E> extends RestartableType<ReplicatedSet<E>> implements ReplicatedSet<E> {
        OfSet(NodeScoped<ReplicatedSet<E>> type) {
            super(type);
        }

        @Override
        public Mono<Void> add(E element) {
            return type.get().add(element);
        }

        @Override
        public Mono<Void> remove(E element) {
            return type.get().remove(element);
        }

        @Override
        public boolean contains(E element) {
            return type.get().contains(element);
        }

        @Override
        public int size() {
            return type.get().size();
        }

        @Override
        public Set<E> snapshot() {
            return type.get().snapshot();
        }

        @Override
        public Flux<SetChange<E>> changes() {
            return type.stream(ReplicatedSet::changes);
        }
    }

    static final class OfFlag extends RestartableType<ReplicatedFlag> implements ReplicatedFlag {
        OfFlag(NodeScoped<ReplicatedFlag> type) {
            super(type);
        }

        @Override
        public Mono<Void> enable() {
            return type.get().enable();
        }

        @Override
        public Mono<Void> disable() {
            return type.get().disable();
        }

        @Override
        public boolean isEnabled() {
            return type.get().isEnabled();
        }

        @Override
        public Flux<Boolean> changes() {
            return type.stream(ReplicatedFlag::changes);
        }
    }

    static final class OfCounter extends RestartableType<ReplicatedCounter> implements ReplicatedCounter {
        OfCounter(NodeScoped<ReplicatedCounter> type) {
            super(type);
        }

        @Override
        public Mono<Void> add(long number) {
            return type.get().add(number);
        }

        @Override
        public Mono<Void> reset() {
            return type.get().reset();
        }

        @Override
        public long value() {
            return type.get().value();
        }

        @Override
        public Flux<Long> changes() {
            return type.stream(ReplicatedCounter::changes);
        }
    }

    static final class OfKeyedCounters<K> extends RestartableType<KeyedCounters<K>> implements KeyedCounters<K> {

        OfKeyedCounters(NodeScoped<KeyedCounters<K>> type) {
            super(type);
        }

        @Override
        public Mono<Long> add(K key, long amount) {
            return type.get().add(key, amount);
        }

        @Override
        public Mono<Void> reset(K key) {
            return type.get().reset(key);
        }

        @Override
        public long value(K key) {
            return type.get().value(key);
        }

        @Override
        public Map<K, Long> snapshot() {
            return type.get().snapshot();
        }

        @Override
        public Flux<Long> changes(K key) {
            return type.stream(now -> now.changes(key));
        }
    }

    static final class OfRegister<V> extends RestartableType<ReplicatedRegister<V>> implements ReplicatedRegister<V> {
        OfRegister(NodeScoped<ReplicatedRegister<V>> type) {
            super(type);
        }

        @Override
        public Mono<Void> set(V value) {
            return type.get().set(value);
        }

        @Override
        public Mono<Void> clear() {
            return type.get().clear();
        }

        @Override
        public @Nullable V get() {
            return type.get().get();
        }

        @Override
        public List<V> siblings() {
            return type.get().siblings();
        }

        @Override
        public Flux<List<V>> changes() {
            return type.stream(ReplicatedRegister::changes);
        }

        @Override
        public ReplicatedRegister<V> withStrictReads() {
            return new OfRegister<>(type.then(ReplicatedRegister::withStrictReads));
        }

        @Override
        public ReplicatedRegister<V> withLenientReads() {
            return new OfRegister<>(type.then(ReplicatedRegister::withLenientReads));
        }
    }

    static final class OfPresence<K, V> extends RestartableType<Presence<K, V>> implements Presence<K, V> {
        OfPresence(NodeScoped<Presence<K, V>> type) {
            super(type);
        }

        @Override
        public Mono<Void> enter(K key, V value) {
            return type.get().enter(key, value);
        }

        @Override
        public Mono<Void> enter(K key, V value, Replicas replicas, Duration limit) {
            return type.get().enter(key, value, replicas, limit);
        }

        @Override
        public Mono<Void> track(K key, V value) {
            return Mono.defer(() -> type.get().track(key, value));
        }

        @Override
        public List<Present<K, V>> get(K key) {
            return type.get().get(key);
        }

        @Override
        public Mono<Void> leave(K key) {
            return type.get().leave(key);
        }

        @Override
        public List<Present<K, V>> snapshot() {
            return type.get().snapshot();
        }

        @Override
        public Flux<PresenceChange<K, V>> changes() {
            return type.stream(Presence::changes);
        }

        @Override
        public Presence<K, V> withStrictReads() {
            return new OfPresence<>(type.then(Presence::withStrictReads));
        }

        @Override
        public Presence<K, V> withLenientReads() {
            return new OfPresence<>(type.then(Presence::withLenientReads));
        }
    }
}
