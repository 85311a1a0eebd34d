package dev.grapevine.replicated;

import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A conflict resolution policy, which selects the value to read when several members wrote a key concurrently.
 *
 * <p>The map retains all concurrent values (siblings) until a write that has observed them replaces them. The policy
 * only affects reads on this member.
 *
 * <p>With a time to live, a key expires with its latest value under {@link #latest}. An older, concurrent value does
 * not return, provided that a member with the map open held both writes. Under the other policies, each value expires
 * separately.
 *
 * <p>A value that cannot be decoded makes the result of a merge unreadable. With lenient reads, it is skipped.
 *
 * @param <V> type of the values
 */
public final class Conflicts<V> {

    private static final Conflicts<?> LATEST = new Conflicts<>(null, false, false);
    private static final Conflicts<?> KEPT = new Conflicts<>(null, true, false);

    private final @Nullable BinaryOperator<V> merge;
    private final boolean isTold;
    private final boolean isChecked;

    private Conflicts(@Nullable BinaryOperator<V> merge, boolean isTold, boolean isChecked) {
        this.merge = merge;
        this.isTold = isTold;
        this.isChecked = isChecked;
    }

    /**
     * Returns the last-writer-wins policy, which is the default.
     *
     * @param <V> type of the values
     * @return the policy
     */
    @SuppressWarnings("unchecked") // it holds no value
    public static <V> Conflicts<V> latest() {
        return (Conflicts<V>) LATEST;
    }

    /**
     * Returns a last-writer-wins policy under which {@link ReplicatedMap#changes()} also reports the losing values.
     *
     * <p>They are available from {@link MapChange#siblings()}.
     *
     * @param <V> type of the values
     * @return the policy
     */
    @SuppressWarnings("unchecked") // it holds no value
    public static <V> Conflicts<V> kept() {
        return (Conflicts<V>) KEPT;
    }

    /**
     * Returns a policy that merges concurrent values with a function. All members must use the same function, or they
     * will read different values.
     *
     * @param merge combines two values without modifying either. It must be associative, commutative and idempotent. If
     *     it throws, the latest value is used and {@code MERGE_FAILED} is counted
     * @param <V> type of the values
     * @return the policy
     */
    public static <V> Conflicts<V> merged(BinaryOperator<V> merge) {
        return new Conflicts<>(merge, true, false);
    }

    /**
     * Returns a copy of this policy that verifies its merge function. Intended for tests.
     *
     * <p>Each merge is repeated in a different order. A differing result is logged and counted as {@code MERGE_FAILED}.
     *
     * @return a policy that verifies its merge function
     */
    public Conflicts<V> checked() {
        return new Conflicts<>(merge, isTold, true);
    }

    /**
     * Returns the merge function.
     *
     * @return the function, or null for last-writer-wins
     */
    public @Nullable BinaryOperator<V> merge() {
        return merge;
    }

    /**
     * Returns whether subscribers are notified of concurrent writes that are not the latest.
     *
     * @return false for {@link #latest}
     */
    public boolean isTold() {
        return isTold;
    }

    /**
     * Returns whether the merge function is verified.
     *
     * @return true for a policy returned by {@link #checked}
     */
    public boolean isChecked() {
        return isChecked;
    }
}
