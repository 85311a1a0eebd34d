package dev.grapevine.protocol.step;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;

/**
 * The complete state of one store, as it is persisted.
 *
 * @param emptiedAt for a tombstone, a time after the store's last write, on its writers' clocks; or 0
 * @hidden
 */
public record StoredState(String store, DotMap.Snapshot state, long emptiedAt) {

    /** Returns the state of a store without entries. With an empty context, the store no longer exists. */
    public static StoredState tombstone(String store, CausalContext applied, long emptiedAt) {
        return new StoredState(store, new DotMap.Snapshot(applied, DotMap.NOTHING), emptiedAt);
    }
}
