package dev.grapevine.runtime.support;

import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;

/**
 * An observable map that can be read from any thread. Each subscriber receives every existing key and then every
 * change, conflated by key while the subscriber is slow. It therefore never misses the latest state of a key, and its
 * backlog is bounded by the number of keys that exist or that it has already received.
 *
 * <p>Modified only on the event loop.
 *
 * @param <K> the type of the keys
 * @param <S> the type of the states
 */
public final class ConflatedState<K extends Comparable<K>, S> {

    /**
     * The latest state of one key.
     *
     * @param key the key
     * @param state its state, or its final state if the key was removed
     * @param removed whether the key was removed
     */
    public record Change<K, S>(K key, S state, boolean removed) {}

    private final ConcurrentSkipListMap<K, S> states = new ConcurrentSkipListMap<>();

    /** Copied to iterate rather than on write, because thousands of watchers of a map can wait for readiness. */
    private final Set<StateSubscription<K, S>> subscribers = Collections.synchronizedSet(new LinkedHashSet<>());

    private volatile boolean completed;

    public @Nullable S get(K key) {
        return states.get(key);
    }

    public Map<K, S> states() {
        return states;
    }

    public void put(K key, S state) {
        synchronized (this) {
            apply(new Change<>(key, state, false));
        }
        wakeAll();
    }

    /**
     * Applies several changes atomically: no subscriber receives the first before all are applied.
     *
     * @param changes the changes, in order
     * @param afterApply runs under the lock after the changes are applied and before any is emitted; must be short
     */
    public void changeAll(List<Change<K, S>> changes, Runnable afterApply) {
        synchronized (this) {
            changes.forEach(this::apply);
            afterApply.run();
        }
        wakeAll();
    }

    private void apply(Change<K, S> change) {
        if (!change.removed()) {
            changed(change, states.put(change.key(), change.state()) == null);
        } else if (states.remove(change.key()) != null) {
            changed(change, false);
        }
    }

    private void changed(Change<K, S> change, boolean appeared) {
        for (StateSubscription<K, S> subscriber : List.copyOf(subscribers)) {
            subscriber.changed(change, appeared);
        }
    }

    private void wakeAll() {
        for (StateSubscription<K, S> subscriber : List.copyOf(subscribers)) {
            subscriber.wake();
        }
    }

    /** Returns the entry after a subscriber's snapshot cursor. Holds the lock so that no change is missed. */
    synchronized Map.@Nullable Entry<K, S> after(@Nullable K cursor) {
        return cursor == null ? states.firstEntry() : states.higherEntry(cursor);
    }

    void unsubscribe(StateSubscription<K, S> subscription) {
        subscribers.remove(subscription);
    }

    public void complete() {
        completed = true;
        List.copyOf(subscribers).forEach(DrainSubscription::complete);
    }

    public Flux<Change<K, S>> changes(Scheduler delivery) {
        return new Flux<>() {
            @Override
            public void subscribe(CoreSubscriber<? super Change<K, S>> actual) {
                StateSubscription<K, S> subscription = new StateSubscription<>(ConflatedState.this, actual, delivery);
                subscribers.add(subscription);
                if (completed) {
                    subscription.complete();
                }
                subscription.begin();
            }
        };
    }
}
