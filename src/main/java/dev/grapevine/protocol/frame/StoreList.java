package dev.grapevine.protocol.frame;

import java.util.List;

/**
 * The replicated stores that the sender holds. It is sent when a link opens, so that a new member knows what its
 * initial sync must fetch, and again when the sender completes its own initial sync or a flag changes.
 *
 * @param ready whether the sender has ended its initial sync
 * @param stores the stores that have ever been written to, at most {@value #MAX_STORES}
 * @param refused whether the sender is unready because its own dials are refused
 * @param behind whether the sender is unready and knows of data that it lacks: a ready peer's, or a lost peer's
 * @param incompleteMillis for how much longer the sender counts as ready with incomplete data, or 0
 * @hidden
 */
public record StoreList(boolean ready, List<Held> stores, boolean refused, boolean behind, long incompleteMillis)
        implements Frame {

    /** The maximum number of stores per list, which fits in a frame even with the longest names. */
    public static final int MAX_STORES = 2048;

    /**
     * A store that the sender holds.
     *
     * @param name the store name
     * @param entries the number of keys
     */
    public record Held(String name, long entries) {}

    /** Copies the list. */
    public StoreList {
        stores = List.copyOf(stores);
    }

    /** Creates the list of a sender that is neither refused nor behind. */
    public StoreList(boolean ready, List<Held> stores) {
        this(ready, stores, false, false, 0);
    }

    /** Returns whether a member that has only the sender's data is incomplete. */
    public boolean lacksData() {
        return behind || incompleteMillis > 0;
    }

    @Override
    public int size() {
        int size = incompleteMillis > 0 ? 26 : 16;
        for (Held store : stores) {
            size += 16 + SizeBounds.text(store.name());
        }
        return size;
    }
}
