package dev.grapevine.protocol.step;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.frame.Operation;
import org.jspecify.annotations.Nullable;

/**
 * A change of a store that must be persisted. Replaying the entries in order reproduces the stores. Immutable.
 *
 * @hidden
 */
public sealed interface JournalEntry {

    /** Returns the name of the store that has changed. */
    String store();

    /** Returns the approximate memory that the entry holds while it is queued. */
    int size();

    /** Returns the approximate bytes that a key frees when it gets a smaller value, or none. */
    static int freed(Bytes key, @Nullable Siblings before, @Nullable Bytes after) {
        return before == null
                ? 0
                : Math.max(0, before.winner().value().length() + (after == null ? key.length() : -after.length()));
    }

    /**
     * An operation was applied.
     *
     * @param freed the bytes by which it has shrunk the state
     */
    record Applied(String store, Operation operation, int freed) implements JournalEntry {
        @Override
        public int size() {
            return operation.size();
        }
    }

    /**
     * The state changed in another way, such as by a state transfer or by pruning.
     *
     * @param before the previous entries, so that only the difference is written; empty to write all
     */
    record Replaced(SortedTree<Siblings> before, StoredState after) implements JournalEntry {
        @Override
        public String store() {
            return after.store();
        }

        @Override
        public int size() {
            CausalContext context = after.state().context();
            return 64 * (2 + context.activeRuns().counters().size() + context.cloudRanges())
                    + 12 * context.settled().size();
        }
    }
}
