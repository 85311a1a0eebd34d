package dev.grapevine.runtime.store;

import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.ingress.WriteIngress;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import reactor.core.scheduler.Scheduler;

/**
 * A store, and what it takes to use it.
 *
 * @param name its name
 * @param view what it shows
 * @param writing the way in
 * @param confirming waits for other members
 * @param quorum who is present
 * @param delivery where subscribers are called
 * @param observer is told of entries that cannot be read
 * @param wallMillis the wall clock
 * @param failures how many the log was to be told of
 */
public record OpenStore(
        String name,
        StoreView view,
        WriteIngress ingress,
        ConfirmationTracker confirmations,
        QuorumView quorum,
        Scheduler delivery,
        GrapevineObserver observer,
        LongSupplier wallMillis,
        AtomicLong failures) {

    /** The same for whoever writes only where a majority is present. */
    OpenStore majorityOnly() {
        quorum.current(); // fails where nobody knows
        return new OpenStore(
                name,
                view,
                new QuorumWriteGuard(ingress, quorum),
                confirmations,
                quorum,
                delivery,
                observer,
                wallMillis,
                failures);
    }
}
