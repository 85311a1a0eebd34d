package dev.grapevine.runtime.store;

import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.ingress.StateBudget;
import dev.grapevine.runtime.ingress.WriteIngress;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * An open store, with the collaborators that a {@link MapView} needs.
 *
 * @param name the store's name
 * @param view its visible entries
 * @param ingress accepts writes
 * @param budget limits the growth of all stores
 * @param confirmations tracks calls that wait for other members
 * @param reader holds the read lease
 * @param quorum reports whether a majority is present
 * @param isReady whether the initial sync has ended
 * @param ready emits once the initial sync has ended, and is empty if the node stops first
 * @param delivery the scheduler on which subscribers are called
 * @param observer notified of entries that cannot be decoded or merged
 * @param wallMillis the wall clock
 * @param failures counts the store's failures, to throttle their logging
 */
public record StoreContext(
        String name,
        StoreView view,
        WriteIngress ingress,
        StateBudget budget,
        ConfirmationTracker confirmations,
        LeasedReader reader,
        QuorumView quorum,
        BooleanSupplier isReady,
        Mono<?> ready,
        Scheduler delivery,
        GrapevineObserver observer,
        LongSupplier wallMillis,
        AtomicLong failures) {

    /** Returns a copy that rejects writes unless a majority is present. */
    StoreContext majorityOnly() {
        quorum.track();
        return new StoreContext(
                name,
                view,
                new QuorumWriteGuard(ingress, quorum),
                budget,
                confirmations,
                reader,
                quorum,
                isReady,
                ready,
                delivery,
                observer,
                wallMillis,
                failures);
    }
}
