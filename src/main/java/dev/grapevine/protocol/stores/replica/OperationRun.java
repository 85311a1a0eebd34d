package dev.grapevine.protocol.stores.replica;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.ByteArrays;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Operation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Logged operations of one origin with consecutive counters, as a frame carries them. They are flattened into two
 * arrays, so that the garbage collector has no objects to copy per operation.
 *
 * <p>An operation takes two slots, and one more for each dot that it supersedes:
 *
 * <pre>
 * numbers:     stamp millis | stamp counter, number of dots | dot counter ...
 * references:  key          | value                         | dot origin ...
 * </pre>
 */
final class OperationRun {

    /** A run is trimmed as a whole and scanned for a counter, so it ends at this size. */
    private static final int FULL_BYTES = 16 << 10;

    /** Memory of an empty run, including its entries in the log's indexes. */
    private static final int RUN_BYTES = 160;

    private static final int SLOT_BYTES = 12;

    /** The headers and padding of a key and a value. */
    private static final int ARRAY_BYTES = 40;

    private final Origin origin;
    private final long first;
    private long[] numbers = {};
    private @Nullable Object[] references = {};
    private int slots;
    private int size;
    private long contentBytes;

    OperationRun(Dot first) {
        this.origin = first.origin();
        this.first = first.counter();
    }

    Origin origin() {
        return origin;
    }

    long first() {
        return first;
    }

    long last() {
        return first + size - 1;
    }

    /** Returns the memory in use. */
    long bytes() {
        return size == 0 ? 0 : RUN_BYTES + (long) SLOT_BYTES * numbers.length + contentBytes;
    }

    /** Returns whether a dot is the next one, and the run is still smaller than {@code maxBytes}. */
    boolean accepts(Dot dot, long maxBytes) {
        return dot.counter() == first + size && bytes() < Math.min(maxBytes, FULL_BYTES) && origin.equals(dot.origin());
    }

    /** Appends the operation with the next dot. */
    void add(Operation operation) {
        List<Dot> superseded = operation.superseded();
        int needed = slots + 2 + superseded.size();
        if (needed > numbers.length) {
            numbers = Arrays.copyOf(numbers, Math.max(needed, 2 * slots));
            references = Arrays.copyOf(references, numbers.length);
        }
        Bytes value = operation.value();
        put(operation.stamp().millis(), ByteArrays.of(operation.key()));
        put((long) operation.stamp().counter() << 32 | superseded.size(), value == null ? null : ByteArrays.of(value));
        for (int i = 0; i < superseded.size(); i++) {
            put(superseded.get(i).counter(), superseded.get(i).origin());
        }
        size++;
        contentBytes += ARRAY_BYTES + operation.key().length() + (value == null ? 0 : value.length());
    }

    private void put(long number, @Nullable Object reference) {
        numbers[slots] = number;
        references[slots++] = reference;
    }

    /** Returns the operations within a range of this origin, in counter order. */
    List<Operation> within(DotRange range) {
        List<Operation> operations = new ArrayList<>();
        long counter = first;
        for (int slot = 0; slot < slots && counter <= range.to(); slot += 2 + dotCount(slot), counter++) {
            if (counter >= range.from()) {
                operations.add(read(counter, slot));
            }
        }
        return operations;
    }

    private int dotCount(int slot) {
        return (int) numbers[slot + 1];
    }

    private Operation read(long counter, int slot) {
        Dot[] superseded = new Dot[dotCount(slot)];
        Arrays.setAll(
                superseded,
                i -> new Dot((Origin) Objects.requireNonNull(references[slot + 2 + i]), numbers[slot + 2 + i]));
        return new Operation(
                new Dot(origin, counter),
                new HybridTimestamp(numbers[slot], (int) (numbers[slot + 1] >> 32)),
                Bytes.wrap((byte[]) Objects.requireNonNull(references[slot])),
                references[slot + 1] instanceof byte[] value ? Bytes.wrap(value) : null,
                List.of(superseded));
    }
}
