package dev.grapevine.runtime.support;

import java.util.Objects;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;

/**
 * A value that is set on the event loop and read or subscribed to from any thread. A slow subscriber skips to the latest
 * value.
 *
 * @param <T> the type of the value
 */
public final class LatestValue<T> {

    private static final Boolean KEY = true;

    private final ConflatedState<Boolean, T> state = new ConflatedState<>();

    /** Creates an instance without a value. */
    public LatestValue() {}

    public LatestValue(T initial) {
        state.put(KEY, initial);
    }

    public void set(T value) {
        state.put(KEY, value);
    }

    /** Returns the value of an instance that was created with one. */
    public T get() {
        return Objects.requireNonNull(state.get(KEY));
    }

    public Optional<T> find() {
        return Optional.ofNullable(state.get(KEY));
    }

    /** Emits the current value, if there is one, and then each change. */
    public Flux<T> changes(Scheduler delivery) {
        return state.changes(delivery).map(ConflatedState.Change::state);
    }

    public void complete() {
        state.complete();
    }
}
