package dev.grapevine.runtime.support;

import dev.grapevine.runtime.support.ConflatedState.Change;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.scheduler.Scheduler;

/**
 * A subscription to a {@link ConflatedState}. It iterates over the existing keys without copying them, and then emits
 * the latest change of each key, in the order in which the keys first changed. A change to a key that the iteration has
 * not reached yet is emitted when it gets there.
 */
final class StateSubscription<K extends Comparable<K>, S> extends DrainSubscription<Change<K, S>> {

    /**
     * A change that has not been emitted yet.
     *
     * @param change the latest change of its key
     * @param unseen whether the subscriber has not received the key, in which case a removal emits nothing
     */
    private record Pending<K, S>(Change<K, S> change, boolean unseen) {}

    private final ConflatedState<K, S> state;
    private final Map<K, Pending<K, S>> pending = new LinkedHashMap<>();
    private @Nullable K cursor;
    private boolean inSnapshot = true;

    StateSubscription(ConflatedState<K, S> state, CoreSubscriber<? super Change<K, S>> actual, Scheduler delivery) {
        super(actual, delivery);
        this.state = state;
    }

    /**
     * Records a change. Called on the event loop, under the state's lock.
     *
     * @param change the change
     * @param appeared whether the key is new
     */
    void changed(Change<K, S> change, boolean appeared) {
        if (inSnapshot && (cursor == null || change.key().compareTo(cursor) > 0)) {
            return; // the iteration will read its latest state
        }
        Pending<K, S> before = pending.get(change.key());
        boolean unseen = before == null ? appeared : before.unseen();
        if (change.removed() && unseen) {
            pending.remove(change.key());
        } else {
            pending.put(change.key(), new Pending<>(change, unseen));
        }
    }

    @Override
    protected long emit(long max) {
        Change<K, S> change = poll();
        if (change == null) {
            return 0;
        }
        next(change);
        return 1;
    }

    private @Nullable Change<K, S> poll() {
        synchronized (state) {
            if (inSnapshot) {
                Map.Entry<K, S> entry = state.after(cursor);
                if (entry != null) {
                    cursor = entry.getKey();
                    return new Change<>(entry.getKey(), entry.getValue(), false);
                }
                inSnapshot = false;
            }
            Iterator<Pending<K, S>> changes = pending.values().iterator();
            if (!changes.hasNext()) {
                return null;
            }
            Change<K, S> first = changes.next().change();
            changes.remove();
            return first;
        }
    }

    @Override
    protected boolean isEmpty() {
        synchronized (state) {
            return pending.isEmpty() && (!inSnapshot || state.after(cursor) == null);
        }
    }

    @Override
    protected void clear() {
        synchronized (state) {
            pending.clear();
        }
    }

    @Override
    protected void onCancel() {
        state.unsubscribe(this);
    }

    @Override
    protected @Nullable Throwable failure() {
        return null;
    }
}
