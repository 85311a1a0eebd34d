package dev.grapevine.protocol.step;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.frame.Operation;

/** A change of a store that must be persisted. Replaying the entries in order reproduces the stores. Immutable. */
public sealed interface JournalEntry {

    /** Returns the approximate memory that the entry holds while it is queued. */
    int size();

    /**
     * An operation was applied.
     *
     * @param freed the bytes of the value that a removal has freed; 0 for a write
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
        public int size() {
            CausalContext context = after.state().context();
            return 64 * (2 + context.runs().counters().size() + context.cloud().size());
        }
    }
}
