package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.Origin;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A write that has not been superseded. Without concurrent writes, it serves as its key's entire {@link Siblings}.
 *
 * <p>A store holds one instance per entry, so the layout is optimized for memory: dot, timestamp and value are
 * flattened into fields (48 bytes with compressed references), and the accessors create the objects on demand.
 */
public final class Sibling extends Siblings {

    private final Origin origin;
    private final long counter;
    private final long stampMillis;
    private final int stampCounter;
    private final byte[] value;
    private final long hash;

    /** Creates a write from its dot, HLC timestamp and value. */
    public Sibling(Dot dot, HybridTimestamp stamp, Bytes value) {
        this.origin = dot.origin();
        this.counter = dot.counter();
        this.stampMillis = stamp.millis();
        this.stampCounter = stamp.counter();
        this.value = ByteArrays.of(value);
        this.hash = ContentHash.of(dot, stamp, value);
    }

    /** Returns the dot that identifies this write. */
    public Dot dot() {
        return new Dot(origin, counter);
    }

    /** Returns the HLC timestamp of this write. */
    public HybridTimestamp stamp() {
        return new HybridTimestamp(stampMillis, stampCounter);
    }

    /** Returns the written value. */
    public Bytes value() {
        return Bytes.wrap(value);
    }

    int valueLength() {
        return value.length;
    }

    /** Returns whether this write wins over another: the later timestamp wins, and on a tie the greater dot. */
    boolean beats(Sibling other) {
        int byStamp = stamp().compareTo(other.stamp());
        return byStamp != 0 ? byStamp > 0 : dot().compareTo(other.dot()) > 0;
    }

    boolean hasDotOf(Sibling other) {
        return counter == other.counter && origin.equals(other.origin);
    }

    @Override
    public List<Sibling> all() {
        return List.of(this);
    }

    @Override
    public Sibling winner() {
        return this;
    }

    @Override
    public boolean contains(Dot dot) {
        return counter == dot.counter() && origin.equals(dot.origin());
    }

    @Override
    public boolean sameDots(Siblings other) {
        return other instanceof Sibling only && hasDotOf(only);
    }

    @Override
    long hash() {
        return hash;
    }

    @Override
    long deadline() {
        long timeToLive = TypedValue.timeToLive(value());
        return timeToLive > Long.MAX_VALUE - stampMillis ? TypedValue.FOR_EVER : stampMillis + timeToLive;
    }

    @Override
    @Nullable Siblings filter(Predicate<Sibling> condition) {
        return condition.test(this) ? this : null;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Sibling that
                && hasDotOf(that)
                && stamp().equals(that.stamp())
                && value().equals(that.value());
    }

    @Override
    public int hashCode() {
        return Objects.hash(dot(), stamp(), value());
    }

    @Override
    public String toString() {
        return "Sibling[dot=" + dot() + ", stamp=" + stamp() + ", value=" + value() + "]";
    }
}
