package dev.grapevine.protocol.frame;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.ByteArrays;
import dev.grapevine.membership.Origin;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A single write or removal, which is the unit of a delta.
 *
 * <p>Members log recent operations for anti-entropy, so the layout is optimized for memory: the components are
 * flattened into fields (48 bytes with compressed references), and the accessors create their objects on demand.
 */
public final class Operation {

    private final Origin origin;
    private final long counter;
    private final long stampMillis;
    private final int stampCounter;
    private final byte[] key;
    private final byte @Nullable [] value;
    private final List<Dot> superseded;

    /**
     * Creates an operation.
     *
     * @param dot the dot that identifies the operation
     * @param stamp the HLC timestamp
     * @param key the key
     * @param value the value written, or null for a removal
     * @param superseded the writes to the same key that the writer had observed, which this operation replaces
     */
    public Operation(Dot dot, HybridTimestamp stamp, Bytes key, @Nullable Bytes value, List<Dot> superseded) {
        this.origin = dot.origin();
        this.counter = dot.counter();
        this.stampMillis = stamp.millis();
        this.stampCounter = stamp.counter();
        this.key = ByteArrays.of(key);
        this.value = value == null ? null : ByteArrays.of(value);
        this.superseded = superseded;
    }

    /** Returns the dot that identifies the operation. */
    public Dot dot() {
        return new Dot(origin, counter);
    }

    /** Returns the HLC timestamp. */
    public HybridTimestamp stamp() {
        return new HybridTimestamp(stampMillis, stampCounter);
    }

    /** Returns the key that is written or removed. */
    public Bytes key() {
        return Bytes.wrap(key);
    }

    /** Returns the value written, or null for a removal. */
    public @Nullable Bytes value() {
        return value == null ? null : Bytes.wrap(value);
    }

    /** Returns the dots of the writes to the same key that the writer had observed, which this operation replaces. */
    public List<Dot> superseded() {
        return superseded;
    }

    /** Returns the approximate encoded size in bytes. */
    public int size() {
        return 64 + key.length + (value == null ? 0 : value.length) + 40 * superseded.size();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Operation that
                && dot().equals(that.dot())
                && stamp().equals(that.stamp())
                && key().equals(that.key())
                && Objects.equals(value(), that.value())
                && superseded.equals(that.superseded);
    }

    @Override
    public int hashCode() {
        return dot().hashCode();
    }

    @Override
    public String toString() {
        return "Operation[dot=" + dot() + ", stamp=" + stamp() + ", key=" + key() + ", value=" + value()
                + ", superseded=" + superseded + "]";
    }
}
