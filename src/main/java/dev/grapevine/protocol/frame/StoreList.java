package dev.grapevine.protocol.frame;

import java.util.List;

/**
 * The replicated stores that the sender holds. It is sent when a link opens, so that a new member knows what its
 * initial sync must fetch, and again when the sender completes its own initial sync or {@code refused} changes.
 *
 * @param ready whether the sender has completed its initial sync
 * @param stores the stores that have ever been written to, at most {@value #MAX_STORES}
 * @param refused whether the sender is unready because its own dials are refused
 */
public record StoreList(boolean ready, List<Held> stores, boolean refused) implements Frame {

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

    /** Creates the list of a sender that is not refused. */
    public StoreList(boolean ready, List<Held> stores) {
        this(ready, stores, false);
    }

    @Override
    public int size() {
        int size = 16;
        for (Held store : stores) {
            size += 16 + SizeBounds.text(store.name());
        }
        return size;
    }
}
