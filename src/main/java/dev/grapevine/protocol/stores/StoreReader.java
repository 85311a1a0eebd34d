package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.StoredState;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** A read-only view of a member's stores, for use between steps. */
public interface StoreReader {

    /** The store that lists the members that hold state. */
    String CENSUS = "grapevine.replicas";

    /** Returns the visible entries, including losing concurrent writes, as an immutable version; none if there is no such store. */
    SortedTree<Siblings> entries(String name);

    /** Like {@link #entries}, including the hidden ones, such as expired values that have not been removed yet. */
    SortedTree<Siblings> held(String name);

    /** Returns the state that the journal so far reproduces, without copying entries. */
    List<StoredState> capture();

    /** Returns whether a store is journaled, which presence is not. */
    boolean isPersistent(String name);

    /** Returns the heap of the state that is being received, and is not in a store yet. */
    long stagedBytes();

    /** Visits the stores that may have changed or closed since the last call; at the first call, the open ones. */
    void forEachChangedStore(Consumer<String> visitor);

    /**
     * Visits the visible entries of a store in key order; none if there is no such store.
     *
     * @param visitor receives each key and its winning value
     */
    default void forEachEntry(String name, BiConsumer<Bytes, Bytes> visitor) {
        entries(name)
                .iterator(null)
                .forEachRemaining(entry ->
                        visitor.accept(entry.getKey(), entry.getValue().winner().value()));
    }
}
