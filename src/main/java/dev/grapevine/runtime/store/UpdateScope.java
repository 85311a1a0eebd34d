package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The scope of one update's function. It rejects the nested writes that would make the update loop. */
@NullMarked
final class UpdateScope {

    private static final ThreadLocal<UpdateScope> CURRENT = new ThreadLocal<>();

    private final WriteSequencer store;
    private final Bytes key;

    /** Is null unless another function has started this update. */
    final @Nullable NestedUpdate nesting;

    volatile boolean hasNested;

    /** Whether the current attempt is one of those that the store runs one at a time. */
    volatile boolean isSerial;

    private volatile @Nullable Thread runner;
    private volatile boolean hasWritten;
    private volatile boolean hasWrittenOwnKey;

    /** Whether an earlier run of the function has invalidated itself, as one that first creates its entry does. */
    private volatile boolean isRepeating;

    UpdateScope(WriteSequencer store, Bytes key, @Nullable NestedUpdate nesting) {
        this.store = store;
        this.key = key;
        this.nesting = nesting;
    }

    /** Returns the scope of the function that runs on this thread. */
    static @Nullable UpdateScope current() {
        return CURRENT.get();
    }

    boolean isRunning() {
        return runner != null;
    }

    /** Returns whether the function waits for a future, a latch or the like, or sleeps to poll. The JVM does not show for what. */
    boolean isWaiting() {
        Thread thread = runner;
        Thread.State state = thread == null ? null : thread.getState();
        return state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING;
    }

    boolean updates(WriteSequencer target, Bytes updated) {
        return store.equals(target) && key.equals(updated);
    }

    /** Returns whether this function, or one in which it is nested, is running in a store's serial lane. */
    boolean holdsSerialLane(WriteSequencer target) {
        return isRunning()
                && ((isSerial && store.equals(target)) || (nesting != null && nesting.outer.holdsSerialLane(target)));
    }

    <V> @Nullable V apply(Function<@Nullable V, @Nullable V> change, @Nullable V current) {
        UpdateScope before = current();
        CURRENT.set(this);
        runner = Thread.currentThread();
        isRepeating = hasWrittenOwnKey;
        try {
            return change.apply(current);
        } finally {
            runner = null;
            CURRENT.set(before);
            if (hasNested) {
                NestedUpdate.returned(this);
            }
        }
    }

    boolean hasWritten() {
        return hasWritten;
    }

    /** Notes a write by the function, and fails if it would make this update or a waiting one run again, twice. */
    void checkWrite(String name, WriteSequencer target, Bytes written) {
        hasWritten = true;
        if (updates(target, written)) {
            if (isRepeating) {
                throw new IllegalStateException("Cannot write a key of map '" + name
                        + "' from the function that is updating it. Return the new value instead");
            }
            hasWrittenOwnKey = true;
        }
        if (nesting != null && nesting.outer.isWaiting()) {
            nesting.outer.checkWrite(name, target, written);
        }
    }
}
