package dev.grapevine.runtime.store;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.runtime.support.DrainSubscription;
import java.util.List;
import reactor.core.CoreSubscriber;
import reactor.core.scheduler.Scheduler;

/** A subscription that is notified of each step that changes its range of a store, see {@link WatcherIndex}. */
abstract class StoreWatcher<T> extends DrainSubscription<T> {

    StoreWatcher(CoreSubscriber<? super T> actual, Scheduler delivery) {
        super(actual, delivery);
    }

    /**
     * Records the changes of a step. Called on the event loop.
     *
     * @param current the range's new visible entries
     * @param changes the step's effects on the range
     */
    abstract void changed(SortedTree<Siblings> current, List<Effect> changes);
}
