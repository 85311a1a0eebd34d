package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CounterLayout;
import dev.grapevine.crdt.CounterPart;
import dev.grapevine.crdt.CounterResetPlanner;
import dev.grapevine.crdt.CounterState;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.replicated.ReplicatedCounter;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A resettable PN-counter over a map. Each epoch of a member writes its running totals, its part, under a key that no
 * other writer uses.
 *
 * <p>A reset copies the parts that it sees to one additional key, the floors, and the value is the amount by which the
 * parts exceed them. Concurrent resets merge to the greater floors, so an addition that no reset has seen survives, and
 * nothing is subtracted twice.
 */
public final class CounterView extends TypedView implements ReplicatedCounter {

    private final MapView<Bytes, Bytes> totals;
    private final Supplier<Origin> self;
    private final AtomicLong parts;

    /**
     * Creates a counter.
     *
     * @param totals the underlying map
     * @param self supplies the local member's origin once the node is bound
     * @param parts the number of parts that this node has created across all counters
     */
    public CounterView(MapView<Bytes, Bytes> totals, Supplier<Origin> self, AtomicLong parts) {
        super(totals);
        this.parts = parts;
        this.totals = totals;
        this.self = self;
    }

    /** Derives a writer id from an origin. Member ids are random or distinct, and no member reuses an epoch. */
    static long writerId(Origin origin) {
        return origin.id().high() ^ Long.rotateLeft(origin.id().low(), 32) ^ (origin.epoch() * 0x9e3779b97f4a7c15L);
    }

    @Override
    public Mono<Void> add(long amount) {
        return Mono.defer(() -> {
            totals.writer().checkStoreLimit();
            return totals.writer().decide(2 * CounterLayout.PART_BYTES, false, entries -> totals.writer()
                    .withinBudget(entries, add(entries, amount)));
        });
    }

    private List<Input.Write> add(SortedTree<Siblings> entries, long amount) {
        Math.negateExact(amount); // rejects Long.MIN_VALUE, which fits in no total
        long first = writerId(self.get());
        List<CounterPart> own = ownParts(entries, first);
        // A part id is never reused, because a floor may outlive its part.
        CounterPart part = own.stream()
                .filter(candidate -> candidate.canAdd(amount))
                .findFirst()
                .orElseGet(() -> new CounterPart(first + parts.getAndIncrement(), 0, 0));
        if (!own.isEmpty() && !own.equals(List.of(part))) {
            Math.addExact(sum(entries), amount); // fails if the counter itself would overflow
        }
        return List.of(
                totals.writer().write(CounterLayout.key(part.id()), CounterLayout.encode(List.of(part.plus(amount)))));
    }

    /** Returns this node's parts. There are several only if one of them would have overflowed. */
    private List<CounterPart> ownParts(SortedTree<Siblings> entries, long first) {
        List<CounterPart> own = new ArrayList<>(1);
        Origin origin = self.get();
        Bytes end = CounterLayout.key(first + parts.get());
        for (Iterator<Map.Entry<Bytes, Siblings>> all = entries.iterator(CounterLayout.key(first)); all.hasNext(); ) {
            Map.Entry<Bytes, Siblings> entry = all.next();
            if (entry.getKey().compareTo(end) >= 0) {
                break;
            }
            CounterPart part = CounterLayout.part(entry.getKey(), entry.getValue());
            if (part != null
                    && !CounterLayout.isSealed(entry.getValue())
                    && entry.getValue().winner().dot().origin().id().equals(origin.id())) {
                own.add(part);
            }
        }
        return own;
    }

    @Override
    public Mono<Void> reset() {
        return Mono.defer(() -> {
            long length = (long) CounterLayout.PART_BYTES
                    * counter(totals.entries()).uncovered().size();
            return totals.writer().decide((int) Math.min(length, totals.writer().maxEntryBytes()), true, this::reset);
        });
    }

    private List<Input.Write> reset(SortedTree<Siblings> entries) {
        return CounterResetPlanner.plan(counter(entries), totals.writer().maxEntryBytes(), totals.wallMillis()).stream()
                .map(floors -> totals.writer()
                        .write(CounterLayout.FLOORS, floors.value())
                        .superseding(floors.superseded()))
                .toList();
    }

    @Override
    public long value() {
        return sum(totals.entries());
    }

    @Override
    public Flux<Long> changes() {
        return totals.versions()
                .<Long>handle((entries, sink) -> {
                    try {
                        sink.next(sum(entries));
                    } catch (ArithmeticException e) {
                        return; // value() reports the overflow
                    }
                })
                .distinctUntilChanged();
    }

    private long sum(SortedTree<Siblings> entries) {
        CounterState state = counter(entries);
        if (state.hasInvalidEntries()) {
            totals.decoder()
                    .reportFailure(
                            RejectReason.UNDECODABLE,
                            "An entry of '" + name()
                                    + "' could not be read as a counter. Use the same data type on all members");
        }
        try {
            return state.value().longValueExact();
        } catch (ArithmeticException e) {
            throw new ArithmeticException("Counter '" + name() + "' overflowed the range of a long");
        }
    }

    /** Reads a recent version of the store as a counter. */
    private CounterState counter(SortedTree<Siblings> version) {
        return totals.store().view().counter().at(version);
    }
}
