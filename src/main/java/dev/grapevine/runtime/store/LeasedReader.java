package dev.grapevine.runtime.store;

import dev.grapevine.crdt.TypedValue;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.protocol.peer.ReadLease.Term;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** Holds the term of one map's {@link ReadLease}, and renews it while the map is read. Thread-safe. */
@NullMarked
public final class LeasedReader {

    /**
     * An integration's own demands on a read, which it puts into the subscriber's context under this class.
     *
     * @param minMembers how many members must answer, including this one
     * @param usesLease false to catch up in any case, and so to see plain writes too
     */
    public record Options(int minMembers, boolean usesLease) {}

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_WAITING = 65_536;

    private final LongSupplier nanos;
    private final BooleanSupplier isLeaving;
    private final Duration length = ReadLease.LENGTH;
    private final AtomicInteger renewals = new AtomicInteger();
    private volatile Term term = Term.NONE;

    public LeasedReader(LongSupplier nanos, BooleanSupplier isLeaving) {
        this.nanos = nanos;
        this.isLeaving = isLeaving;
    }

    /** Returns how many members a read needs by default. A majority of two would not survive a restart. */
    public static int minMembers(int expectedMembers) {
        return expectedMembers < 3 ? 1 : expectedMembers / 2 + 1;
    }

    /** Subscribes to a local read once the replica has every write that has completed by now. */
    <T> Mono<T> read(StoreContext store, Mono<T> local) {
        return Mono.deferContextual(context -> {
            Options options = context.getOrDefault(Options.class, null);
            int minMembers = options == null ? minMembers(store.quorum().expected()) : options.minMembers;
            Term current = term;
            long now = nanos.getAsLong();
            boolean isLeased = current.isValid(now, store.wallMillis().getAsLong()) && !isLeaving.getAsBoolean();
            if (!isLeased || (options != null && !options.usesLease)) {
                return renew(store, minMembers).then(local);
            } else if (current.isDue(now) && renewals.get() == 0) {
                renew(store, minMembers).onErrorComplete().subscribe(); // the first read after the term reports it
            }
            return local;
        });
    }

    private Mono<Void> renew(StoreContext store, int minMembers) {
        Mono<Void> renewal = Mono.defer(() -> {
            Term next = new Term(nanos.getAsLong(), store.wallMillis().getAsLong(), length.toNanos());
            return store.confirmations().renew(store.name(), minMembers, TIMEOUT, () -> term = next);
        });
        return Mono.using(
                renewals::incrementAndGet,
                waiting -> waiting <= MAX_WAITING
                        ? store.ingress().onEventLoop(renewal)
                        : Mono.error(new IllegalStateException(
                                "Cannot read map '" + TypedValue.name(store.name()) + "': " + MAX_WAITING
                                        + " reads are waiting for other members. Limit their concurrency")),
                ended -> renewals.decrementAndGet());
    }
}
