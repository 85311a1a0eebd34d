package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CounterLayout;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.runtime.store.CounterTotals.Total;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A resettable PN-counter over a map. Each epoch of a member writes its running totals, its part, under a key that no
 * other writer uses.
 *
 * <p>A reset copies all parts that it sees to one additional key, the floors, and the value is the amount by which the
 * parts exceed them. Concurrent resets merge to the greater floors, so an addition that no reset has seen survives, and
 * nothing is subtracted twice.
 */
public final class CounterView extends TypedView implements ReplicatedCounter {

    /** Merges the floors that concurrent resets have written. */
    public static final MapOptions<CounterTotals> OPTIONS =
            MapOptions.<CounterTotals>defaults().withConflicts(Conflicts.merged(CounterTotals::max));

    private static final Bytes FLOORS = CounterLayout.FLOORS;

    private final MapView<Bytes, CounterTotals> totals;
    private final Supplier<Origin> self;
    private final AtomicLong parts;

    /**
     * Creates a counter.
     *
     * @param totals the underlying map
     * @param self supplies the local member's origin once the node is bound
     * @param parts the number of parts that this node has created across all counters
     */
    public CounterView(MapView<Bytes, CounterTotals> totals, Supplier<Origin> self, AtomicLong parts) {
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
            totals.checkStoreLimit();
            return totals.decide(
                    2 * CounterTotals.BYTES, false, entries -> totals.withinBudget(entries, add(entries, amount)));
        });
    }

    private List<Input.Write> add(SortedTree<Siblings> entries, long amount) {
        Math.negateExact(amount); // rejects Long.MIN_VALUE, which fits in no total
        long first = writerId(self.get());
        List<Long> own = ownParts(entries, first);
        // A part id is never reused, because a floor may outlive its part.
        long partId = own.stream()
                .filter(part -> total(entries, part).canAdd(amount))
                .findFirst()
                .orElseGet(() -> first + parts.getAndIncrement());
        if (!own.isEmpty() && !own.equals(List.of(partId))) {
            Math.addExact(sum(entries), amount); // fails if the counter itself would overflow
        }
        return write(
                key(partId),
                new CounterTotals(
                        new TreeMap<>(Map.of(partId, total(entries, partId).plus(amount)))));
    }

    /** Returns the ids of this node's parts. There are several only if one of them would have overflowed. */
    private List<Long> ownParts(SortedTree<Siblings> entries, long first) {
        List<Long> own = new ArrayList<>(1);
        Origin origin = self.get();
        Bytes end = key(first + parts.get());
        for (Iterator<Map.Entry<Bytes, Siblings>> all = entries.iterator(key(first)); all.hasNext(); ) {
            Map.Entry<Bytes, Siblings> entry = all.next();
            if (entry.getKey().compareTo(end) >= 0) {
                break;
            }
            if (entry.getValue().winner().dot().origin().id().equals(origin.id())) {
                own.add(entry.getKey().asByteBuffer().getLong());
            }
        }
        return own;
    }

    private Total total(SortedTree<Siblings> entries, long partId) {
        return read(entries, key(partId)).totals().getOrDefault(partId, Total.NONE);
    }

    private static Bytes key(long partId) {
        return Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(partId).array());
    }

    private List<Input.Write> write(Bytes key, CounterTotals value) {
        return List.of(totals.write(key, totals.decoder().values().encode(value)));
    }

    @Override
    public Mono<Void> reset() {
        return Mono.defer(() -> totals.decide(CounterTotals.BYTES * totals.size(), true, entries -> {
            if (entries.size() == 0 || CounterLayout.isReset(entries)) {
                return List.of();
            }
            CounterTotals added = added(entries);
            Siblings siblings = entries.get(FLOORS);
            CounterTotals floors = added.max(read(siblings));
            if (siblings != null
                    && totals.wallMillis() - siblings.winner().stamp().millis() >= CounterLayout.QUIET_MILLIS) {
                floors.totals()
                        .keySet()
                        .retainAll(added.totals().keySet()); // by now a missing part was removed, and is not in flight
            }
            return write(FLOORS, floors);
        }));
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
        try {
            return added(entries).valueAbove(read(entries, FLOORS));
        } catch (ArithmeticException e) {
            throw new ArithmeticException("Counter '" + name() + "' overflowed the range of a long");
        }
    }

    private CounterTotals added(SortedTree<Siblings> entries) {
        CounterTotals added = new CounterTotals(new TreeMap<>());
        for (Iterator<Map.Entry<Bytes, Siblings>> all = entries.iterator(null); all.hasNext(); ) {
            Map.Entry<Bytes, Siblings> entry = all.next();
            if (!entry.getKey().equals(FLOORS)) {
                added.totals().putAll(read(entry.getValue()).totals());
            }
        }
        return added;
    }

    private CounterTotals read(SortedTree<Siblings> entries, Bytes key) {
        return read(entries.get(key));
    }

    private CounterTotals read(@Nullable Siblings siblings) {
        CounterTotals read = siblings == null ? null : totals.decoder().visibleValue(siblings);
        return read == null ? new CounterTotals(new TreeMap<>()) : read;
    }
}
