package dev.grapevine.runtime.store;

import dev.grapevine.crdt.TypedValue;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.protocol.peer.ReadLease.Term;
import dev.grapevine.protocol.step.Input.Confirm.What;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/** Holds the term of one map's {@link ReadLease}, and renews it while the map is read. Thread-safe. */
@NullMarked
public final class LeasedReader {

    /** Whose answers a read or a write needs, besides those that the lease itself demands. */
    public enum Rule {
        /** A majority of the voters. */
        MAJORITY,
        /** A majority of three or more voters, unless the absent ones were seen to end. */
        LENIENT,
        /** Nobody's, so that each side of a partition continues. */
        NO_MAJORITY
    }

    /**
     * An integration's own demands on a read or a write, which it puts into the subscriber's context under this class.
     *
     * @param usesLease false to catch up in any case, and so to see plain writes too
     */
    public record Options(Rule rule, boolean usesLease) {
        static final Options DEFAULT = new Options(Rule.MAJORITY, true);

        static Options of(ContextView context) {
            return context.<Options>getOrEmpty(Options.class).orElse(DEFAULT);
        }
    }

    static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_WAITING = 65_536;

    private final LongSupplier nanos;
    private final LongSupplier systemMillis;
    private final BooleanSupplier isLeaving;
    private final Duration length = ReadLease.LENGTH;
    private final AtomicInteger renewals = new AtomicInteger();
    private volatile Term term = Term.NONE;

    public LeasedReader(LongSupplier nanos, LongSupplier systemMillis, BooleanSupplier isLeaving) {
        this.nanos = nanos;
        this.systemMillis = systemMillis;
        this.isLeaving = isLeaving;
    }

    /** Subscribes to a local read once the replica has every write that has completed by now. */
    <T> Mono<T> read(StoreContext store, Mono<T> local) {
        return Mono.deferContextual(context -> {
            Options options = Options.of(context);
            Term current = term;
            long now = nanos.getAsLong();
            boolean isLeased = current.isValid(now, systemMillis.getAsLong()) && !isLeaving.getAsBoolean();
            if (!isLeased || !options.usesLease) {
                return renew(store, options.rule).then(local);
            } else if (current.isDue(now) && renewals.get() == 0) {
                renew(store, options.rule).onErrorComplete().subscribe(); // the first read after the term reports it
            }
            return local;
        });
    }

    private Mono<Void> renew(StoreContext store, Rule rule) {
        Mono<Void> renewal = Mono.defer(() -> {
            Term next = new Term(nanos.getAsLong(), systemMillis.getAsLong(), length.toNanos());
            return store.confirmations()
                    .awaitLease(store.name(), rule, TIMEOUT, What.LATEST)
                    .filter(isLeased -> isLeased)
                    .doOnNext(isLeased -> term = next)
                    .then();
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
