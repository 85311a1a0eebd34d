package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.Input;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A write that is computed from the store's current entries. The core invokes it and must not see exceptions, so a
 * failure is captured and rethrown to the caller.
 */
final class ConditionalWrite implements Input.Update.Decision {

    private final Function<SortedTree<Siblings>, List<Input.Write>> decision;
    private final Consumer<String> log;
    private final @Nullable Bytes reads;
    private volatile @Nullable RuntimeException failure;

    /** Set when the call completes. Until the node is bound, that happens before the decision runs. */
    private volatile boolean isCallCompleted;

    /**
     * Creates a write that has not been computed yet.
     *
     * @param decision computes the writes, and may throw
     * @param log receives the failure if the call has already completed
     * @param reads the key on whose current value the decision depends, or null
     */
    ConditionalWrite(
            Function<SortedTree<Siblings>, List<Input.Write>> decision, Consumer<String> log, @Nullable Bytes reads) {
        this.reads = reads;
        this.decision = decision;
        this.log = log;
    }

    @Override
    public List<Input.Write> decide(SortedTree<Siblings> entries) {
        try {
            return decision.apply(entries);
        } catch (RuntimeException thrown) {
            failure = thrown;
            if (isCallCompleted) {
                log.accept("Rejected a write that was made before the node was bound: " + thrown.getMessage());
            }
            return List.of();
        }
    }

    @Override
    public @Nullable Bytes reads() {
        return reads;
    }

    /** Marks the call as completed, and rethrows the failure of the decision, if any. */
    @Override
    public void throwIfFailed() {
        isCallCompleted = true;
        RuntimeException thrown = failure;
        if (thrown != null) {
            throw thrown;
        }
    }
}
