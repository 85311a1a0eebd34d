package dev.grapevine.runtime.store;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.Effect;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.scheduler.Scheduler;

/** A conflating subscription that emits the current version of a store, then the latest version after each change. */
final class VersionSubscription extends StoreWatcher<SortedTree<Siblings>> {

    private final Consumer<StoreWatcher<?>> unregister;
    private @Nullable SortedTree<Siblings> latest;

    VersionSubscription(
            SortedTree<Siblings> entries,
            CoreSubscriber<? super SortedTree<Siblings>> actual,
            Scheduler delivery,
            Consumer<StoreWatcher<?>> unregister) {
        super(actual, delivery);
        this.latest = entries;
        this.unregister = unregister;
    }

    @Override
    synchronized void changed(SortedTree<Siblings> current, List<Effect> changes) {
        latest = current;
    }

    private synchronized @Nullable SortedTree<Siblings> take() {
        SortedTree<Siblings> taken = latest;
        latest = null;
        return taken;
    }

    @Override
    protected long emit(long max) {
        SortedTree<Siblings> taken = take();
        if (taken == null) {
            return 0;
        }
        next(taken);
        return 1;
    }

    @Override
    protected synchronized boolean isEmpty() {
        return latest == null;
    }

    @Override
    protected void clear() {
        take();
    }

    @Override
    protected void onCancel() {
        unregister.accept(this);
    }

    @Override
    protected @Nullable Throwable failure() {
        return null;
    }
}
