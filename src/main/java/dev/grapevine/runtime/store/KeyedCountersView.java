package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.BytesWriter;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.runtime.support.ValueEncoder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Keyed counters over a map. Each writer has one entry per key, its part, which expires with its window. A reset copies
 * the parts that it sees to floors, which are subtracted.
 *
 * <p>An entry's key consists of the length of the user's key, that key, the writer id, and a byte that marks a floor.
 */
public final class KeyedCountersView<K> extends TypedView implements KeyedCounters<K> {

    /**
     * One writer's additions in one window.
     *
     * @param end the wall-clock time at which the window ends
     * @param additions the number of additions, which orders the versions of a part
     * @param total the sum of the additions
     */
    public record Part(long end, long additions, long total) {}

    public static final Codec<Part> CODEC = new Codec<>() {
        @Override
        public String name() {
            return "counter-part";
        }

        @Override
        public Bytes encode(Part part) {
            BytesWriter out = new BytesWriter(3 * Long.BYTES);
            return out.writeLong(part.end)
                    .writeLong(part.additions)
                    .writeLong(part.total)
                    .toBytes();
        }

        @Override
        public Part decode(Bytes bytes) {
            ByteBuffer in = bytes.asByteBuffer();
            return new Part(in.getLong(), in.getLong(), in.getLong());
        }
    };

    /** Among concurrent resets, the one that saw the later version of a part wins. */
    public static final MapOptions<Part> OPTIONS = MapOptions.<Part>defaults()
            .withConflicts(Conflicts.merged(
                    BinaryOperator.maxBy(Comparator.comparingLong(Part::end).thenComparingLong(Part::additions))));

    private static final int SUFFIX_BYTES = Long.BYTES + 1;

    /** The tolerated clock skew. A part from further ahead is ignored, since it could block its key that long. */
    private static final long MAX_SKEW_MILLIS = 60_000;

    /** The unexpired entries of one key, by writer. */
    private record Counter(Map<Long, Part> parts, Map<Long, Part> floors) {
        long value() {
            long sum = 0;
            for (Map.Entry<Long, Part> entry : parts.entrySet()) {
                Part part = entry.getValue();
                Part floor = floors.get(entry.getKey());
                if (floor == null || floor.end != part.end) {
                    sum = Math.addExact(sum, part.total);
                } else if (floor.additions < part.additions) {
                    sum = Math.addExact(sum, part.total - floor.total);
                }
            }
            return sum;
        }
    }

    private final MapView<Bytes, Part> map;
    private final Codec<K> keys;
    private final long windowMillis;
    private final Supplier<Origin> self;

    public KeyedCountersView(MapView<Bytes, Part> map, Codec<K> keys, long windowMillis, Supplier<Origin> self) {
        super(map);
        this.map = map;
        this.keys = keys;
        this.windowMillis = windowMillis;
        this.self = self;
    }

    @Override
    public Mono<Long> add(K key, long amount) {
        return Mono.defer(() -> {
            Bytes prefix = prefix(key);
            map.writer().checkStoreLimit();
            return map.writer().decideAndGet(null, prefix.length(), (entries, result) -> {
                long now = map.wallMillis();
                long writer = CounterView.writerId(self.get());
                Counter counter = read(entries, prefix, now);
                long end = counter.parts.values().stream()
                        .mapToLong(Part::end)
                        .filter(other -> other <= now + windowMillis)
                        .max()
                        .orElse(now + windowMillis);
                Part before = counter.parts.getOrDefault(writer, new Part(end, 0, 0));
                // The total may wrap: only its distance from the floor counts.
                Part after = new Part(before.end, before.additions + 1, before.total + amount);
                result.accept(Math.addExact(counter.value(), amount));
                return map.writer().withinBudget(entries, List.of(write(prefix, writer, false, after, now)));
            });
        });
    }

    @Override
    public Mono<Void> reset(K key) {
        return Mono.defer(() -> {
            Bytes prefix = prefix(key);
            return map.writer().decide(prefix.length(), true, entries -> {
                long now = map.wallMillis();
                Counter counter = read(entries, prefix, now);
                List<Input.Write> floors = new ArrayList<>();
                counter.parts.forEach((writer, part) -> {
                    Part floor = counter.floors.get(writer);
                    if (floor == null
                            || floor.end < part.end
                            || (floor.end == part.end && floor.additions < part.additions)) {
                        floors.add(write(prefix, writer, true, part, now));
                    }
                });
                return floors;
            });
        });
    }

    @Override
    public long value(K key) {
        return read(map.entries(), prefix(key), map.wallMillis()).value();
    }

    @Override
    public Map<K, Long> snapshot() {
        SortedTree<Siblings> entries = map.entries();
        long now = map.wallMillis();
        Set<Bytes> prefixes = new LinkedHashSet<>();
        entries.iterator(null).forEachRemaining(entry -> {
            int length = entry.getKey().length() - SUFFIX_BYTES;
            if (length >= Integer.BYTES) {
                prefixes.add(entry.getKey().slice(0, length));
            }
        });
        Map<K, Long> values = new LinkedHashMap<>();
        for (Bytes prefix : prefixes) {
            long value = read(entries, prefix, now).value();
            K key = value == 0
                    ? null
                    : map.decoder().decode(keys, prefix.slice(Integer.BYTES, prefix.length() - Integer.BYTES));
            if (key != null) {
                values.put(key, value);
            }
        }
        return values;
    }

    @Override
    public Flux<Long> changes(K key) {
        Bytes prefix = prefix(key);
        return map.versions(KeyRange.prefix(prefix))
                .map(entries -> read(entries, prefix, map.wallMillis()).value())
                .distinctUntilChanged();
    }

    private Bytes prefix(K key) {
        Bytes encoded = ValueEncoder.encode(keys, key, "counters", name());
        return new BytesWriter(Integer.BYTES).writeInt(encoded.length()).endWith(encoded);
    }

    private Input.Write write(Bytes prefix, long writer, boolean isFloor, Part part, long now) {
        BytesWriter key = new BytesWriter().write(prefix).writeLong(writer).writeBoolean(isFloor);
        // A floor outlives its part, or a member whose clock is behind would see the reset undone.
        long timeToLive = Math.min(TypedValue.LONGEST, part.end - now + (isFloor ? windowMillis : 0));
        return map.writer()
                .write(key.toBytes(), new TypedCodec<>(StoreType.KEYED_COUNTERS, timeToLive, CODEC).encode(part));
    }

    private Counter read(SortedTree<Siblings> entries, Bytes prefix, long now) {
        Counter counter = new Counter(new TreeMap<>(), new TreeMap<>());
        for (Iterator<Map.Entry<Bytes, Siblings>> all = entries.iterator(prefix); all.hasNext(); ) {
            Map.Entry<Bytes, Siblings> entry = all.next();
            if (!entry.getKey().startsWith(prefix)) {
                break;
            }
            Part part = map.decoder().visibleValue(entry.getValue());
            if (part != null
                    && part.end > now
                    && part.end <= now + windowMillis + MAX_SKEW_MILLIS
                    && entry.getKey().length() == prefix.length() + SUFFIX_BYTES) {
                ByteBuffer suffix =
                        entry.getKey().slice(prefix.length(), SUFFIX_BYTES).asByteBuffer();
                long writer = suffix.getLong();
                (suffix.get() == 0 ? counter.parts : counter.floors).put(writer, part);
            }
        }
        return counter;
    }
}
