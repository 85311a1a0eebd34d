package dev.grapevine.crdt;

import dev.grapevine.membership.Origin;
import java.util.List;

/**
 * A summary of the origins that a causal context has pruned. An origin is pruned if its epoch is below the floor and
 * the context does not list it. All its operations then count as applied.
 *
 * @param floor greater than the epoch of every pruned origin; 0 if none was ever pruned
 * @param sum an order-independent hash of the pruned origins and their applied dots, equal for contexts that have
 *     pruned the same history
 * @param spared origins below the floor that have no operations yet and are not pruned; unmodifiable
 */
public record PrunedOrigins(long floor, long sum, List<Origin> spared) {

    /** The summary of a context without pruned origins. */
    public static final PrunedOrigins NOTHING = new PrunedOrigins(0, 0, List.of());

    /** Copies the list. */
    public PrunedOrigins {
        spared = List.copyOf(spared);
    }
}
