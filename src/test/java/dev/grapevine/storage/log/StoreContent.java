package dev.grapevine.storage.log;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.StoredState;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The state of a store as a value, which does not rely on the root hash.
 *
 * @param writes the current writes of all keys, without what they superseded
 */
public record StoreContent(CausalContext context, Set<Operation> writes) {

    public static StoreContent of(DotMap.Snapshot state) {
        Set<Operation> writes = new HashSet<>();
        state.entries().iterator(null).forEachRemaining(entry -> entry.getValue()
                .all()
                .forEach(one ->
                        writes.add(new Operation(one.dot(), one.stamp(), entry.getKey(), one.value(), List.of()))));
        return new StoreContent(state.context(), writes);
    }

    /** Returns the stores by name, except those to which nothing has happened. */
    public static Map<String, StoreContent> of(List<StoredState> stores) {
        Map<String, StoreContent> all = new TreeMap<>();
        stores.forEach(stored -> all.put(stored.store(), of(stored.state())));
        all.values().removeIf(store -> store.context.equals(CausalContext.EMPTY) && store.writes.isEmpty());
        return all;
    }
}
