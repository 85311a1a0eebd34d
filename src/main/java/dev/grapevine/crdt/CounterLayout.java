package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The layout of a counter's store: each part under its id, and under the empty key the floors, which are the copies
 * that resets made of the parts. A value lists parts in the order of their ids, and siblings merge to their maximum.
 *
 * <p>A seal is a sibling with zero totals, because rewriting the part would undo a concurrent drop. The parts of past
 * starts are not folded into one: an old directory may hold a later version of a part, and only the part's own totals
 * show how much of it was counted.
 *
 * <p>Beyond {@code maxStores}, counters with parts of absent writers are evicted, oldest first. If such a writer
 * returns and has added meanwhile, its whole part counts again.
 */
public final class CounterLayout {

    /** The key of the floors. */
    public static final Bytes FLOORS = Bytes.EMPTY;

    /** The length of a part, and of each floor. */
    public static final int PART_BYTES = 24;

    /** How long a reset counter must be unchanged before its entries are removed. */
    public static final long QUIET_MILLIS = 10_000;

    static final int HEADER_BYTES = 2;

    private CounterLayout() {}

    /** Returns the key of a part. */
    public static Bytes key(long id) {
        return Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(id).array());
    }

    /** Encodes parts that are ordered by id. */
    public static Bytes encode(Collection<CounterPart> parts) {
        ByteBuffer out = ByteBuffer.allocate(PART_BYTES * parts.size());
        parts.forEach(part -> out.putLong(part.id()).putLong(part.up()).putLong(part.down()));
        return new TypedValue(TypedValue.COUNTER, false, TypedValue.FOR_EVER, Bytes.wrap(out.array())).toBytes();
    }

    /** Encodes the sibling that marks a part as final. Its totals are zero, so it undoes no concurrent removal. */
    public static Bytes seal(long id) {
        return encode(List.of(new CounterPart(id, 0, 0)));
    }

    /** Returns whether the entry of a part has a seal, which is then its winner. A part has no other siblings. */
    public static boolean isSealed(Siblings part) {
        List<Sibling> all = part.all();
        return all.size() == 2
                && all.get(0).dot().origin().equals(all.get(1).dot().origin());
    }

    /** Returns the part that an entry holds, or null if it holds none. */
    public static @Nullable CounterPart part(Bytes key, @Nullable Siblings held) {
        return held != null && key.length() == Long.BYTES
                ? find(held, key.asByteBuffer().getLong())
                : null;
    }

    /** Returns the greatest valid version of a part, or null. Searches in place, so the floors need no index. */
    static @Nullable CounterPart find(@Nullable Siblings held, long id) {
        CounterPart found = null;
        for (Sibling sibling : all(held)) {
            ByteBuffer value = ByteBuffer.wrap(ByteArrays.of(sibling.value()));
            int low = 0;
            int high = count(sibling) - 1;
            while (low <= high) {
                int middle = (low + high) >>> 1;
                long candidate = value.getLong(HEADER_BYTES + middle * PART_BYTES);
                CounterPart part = candidate == id ? read(value, middle) : null;
                if (part != null && part.up() >= 0 && part.down() >= 0) {
                    found = found == null ? part : found.max(part);
                }
                low = candidate <= id ? middle + 1 : low;
                high = candidate >= id ? middle - 1 : high;
            }
        }
        return found;
    }

    static List<Sibling> all(@Nullable Siblings held) {
        return held == null ? List.of() : held.all();
    }

    static Stream<CounterPart> parts(Sibling sibling) {
        ByteBuffer value = ByteBuffer.wrap(ByteArrays.of(sibling.value()));
        return IntStream.range(0, count(sibling)).mapToObj(index -> read(value, index));
    }

    /** Returns the number of parts in a value, which is 0 for another data type. */
    static int count(Sibling sibling) {
        return isCounterValue(sibling) ? sibling.valueLength() / PART_BYTES : 0;
    }

    static boolean isCounterValue(Sibling sibling) {
        Bytes value = sibling.value();
        return value.length() % PART_BYTES == HEADER_BYTES && value.get(0) == TypedValue.COUNTER && value.get(1) == 0;
    }

    private static CounterPart read(ByteBuffer value, int index) {
        int at = HEADER_BYTES + index * PART_BYTES;
        return new CounterPart(value.getLong(at), value.getLong(at + 8), value.getLong(at + 16));
    }
}
