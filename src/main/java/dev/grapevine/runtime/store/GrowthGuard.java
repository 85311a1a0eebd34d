package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.HeapWeights;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.internal.Trait;
import dev.grapevine.replicated.StateFullException;
import dev.grapevine.runtime.ingress.StateBudget;
import org.jspecify.annotations.Nullable;

/** Enforces the {@link StateBudget} on the local writes to one store. */
record GrowthGuard(String name, StoreType type, StateBudget budget) {

    /**
     * Checks that a write does not grow the state beyond the budget.
     *
     * @param entries the store's current entries
     * @throws StateFullException if it does
     */
    void check(SortedTree<Siblings> entries, Bytes key, @Nullable Bytes value) {
        if (value == null) {
            return;
        }
        long weight = HeapWeights.entry(key.length(), value.length());
        long added = weight + type.indexBytes() + (entries.size() == 0 ? StoreCatalog.STORE_BYTES : 0);
        if (budget.surelyFits(added) || Trait.ESSENTIAL.appliesToStore(name)) {
            return; // spares the lookup
        }
        Siblings replaced = entries.get(key);
        long growth = replaced == null ? added : weight - freed(key, replaced, value);
        if (growth > 0 && !budget.fits(growth)) {
            throw new StateFullException("Cannot write to '" + LogSanitizer.sanitize(name) + "': " + budget.refuse());
        }
    }

    /** The first renewal of a value frees nothing, because it is stored beside the original. */
    private long freed(Bytes key, Siblings replaced, Bytes value) {
        boolean isFirstRenewal = type == StoreType.EXPIRING_MAP
                && TypedValue.isRenewal(value)
                && replaced.all().stream()
                        .noneMatch(sibling -> TypedValue.renews(sibling.value(), TypedValue.original(value)));
        return isFirstRenewal ? 0 : HeapWeights.entry(key.length(), replaced);
    }
}
