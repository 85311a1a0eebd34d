package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.Input;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A write that follows from what the store holds. It is asked for by the core, which nothing that is thrown may reach. */
final class ConditionalWrite implements Input.Update.Decision {

    private final Function<SortedTree<Siblings>, List<Input.Write>> decision;
    private final Consumer<String> log;
    private final @Nullable Bytes reads;
    private volatile @Nullable RuntimeException failure;

    /** The call was over before, as it is before the node is bound. */
    private volatile boolean isCallCompleted;

    /**
     * A write that is yet to be decided.
     *
     * @param decision gives it, or throws
     * @param log is told why it failed if the caller no longer can be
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
                log.accept("What was written before the start is refused: " + thrown.getMessage());
            }
            return List.of();
        }
    }

    @Override
    public @Nullable Bytes reads() {
        return reads;
    }

    /** The call is over. */
    void throwIfFailed() {
        isCallCompleted = true;
        RuntimeException thrown = failure;
        if (thrown != null) {
            throw thrown;
        }
    }
}
