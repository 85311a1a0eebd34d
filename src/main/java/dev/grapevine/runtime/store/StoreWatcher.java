package dev.grapevine.runtime.store;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.runtime.support.DrainSubscription;
import java.util.List;
import reactor.core.CoreSubscriber;
import reactor.core.scheduler.Scheduler;

/** A subscription that is told what each step has made of a store. */
abstract class StoreWatcher<T> extends DrainSubscription<T> {

    StoreWatcher(CoreSubscriber<? super T> actual, Scheduler delivery) {
        super(actual, delivery);
    }

    /**
     * Notes what a step changed; on the node's thread.
     *
     * @param now what the store shows from now on
     * @param changes the effects of the step that changed the store
     */
    abstract void changed(SortedTree<Siblings> current, List<Effect> changes);
}
