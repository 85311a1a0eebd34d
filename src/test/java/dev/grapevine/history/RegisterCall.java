package dev.grapevine.history;

import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A call on one register, with the result that its caller saw. It can take effect at any moment from its start to its
 * end, if the register's value then {@code explains} that result. {@code null} is the absent value.
 */
public record RegisterCall<V>(
        String label,
        long start,
        long end,
        Predicate<@Nullable V> explains,
        boolean writes,
        @Nullable V written) {

    /** The end of a call whose outcome is unknown. It may take effect at any later time, or never. */
    public static final long UNKNOWN = Long.MAX_VALUE;

    public RegisterCall {
        if (end < start) {
            throw new IllegalArgumentException(label + " ends at " + end + ", before its start at " + start);
        }
    }

    public static <V> RegisterCall<V> read(long start, long end, @Nullable V value) {
        return new RegisterCall<>("read " + value, start, end, held -> Objects.equals(held, value), false, null);
    }

    public static <V> RegisterCall<V> write(long start, long end, @Nullable V value) {
        return new RegisterCall<>("write " + value, start, end, held -> true, true, value);
    }

    /** A compare-and-set that succeeded, or whose outcome is unknown. */
    public static <V> RegisterCall<V> swap(long start, long end, @Nullable V expected, @Nullable V value) {
        String label = "swap " + expected + " for " + value;
        return new RegisterCall<>(label, start, end, held -> Objects.equals(held, expected), true, value);
    }

    /** A compare-and-set that found another value. */
    public static <V> RegisterCall<V> mismatch(long start, long end, @Nullable V expected) {
        return new RegisterCall<>(
                "mismatch " + expected, start, end, held -> !Objects.equals(held, expected), false, null);
    }

    public RegisterCall<V> withEnd(long time) {
        return new RegisterCall<>(label, start, time, explains, writes, written);
    }

    @Override
    public String toString() {
        return label + " [" + start + ", " + (end == UNKNOWN ? "?" : end) + "]";
    }
}
