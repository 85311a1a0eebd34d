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

    /** Returns the thread that is inside the function now. */
    @Nullable Thread runner() {
        return runner;
    }

    /** Returns whether this is an update of a key, or with null of any key, of a store. */
    boolean updates(WriteSequencer target, @Nullable Bytes updated) {
        return store.equals(target) && (updated == null || key.equals(updated));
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
        if (nesting != null && nesting.isAwaited()) {
            nesting.outer.checkWrite(name, target, written);
        }
    }
}
