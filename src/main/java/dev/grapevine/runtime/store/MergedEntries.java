package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TreeChange;
import dev.grapevine.crdt.TypedValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Presents entries as one map although a key may be stored in several places: in the stores with and without a TTL
 * after a deploy has added or removed one, or in a stored, non-canonical encoding. Such values count as
 * concurrent writes of the key.
 *
 * <p>Usually there are none, and the result is the store's own tree. Guarded by its {@link StoreView}.
 */
public final class MergedEntries {

    private final StoreType type;
    private final @Nullable UnaryOperator<Bytes> canonical;

    /** The non-canonical encodings in use, by canonical key. */
    private final Map<Bytes, Set<Bytes>> aliases = new HashMap<>();

    private SortedTree<Siblings> own = DotMap.NOTHING;
    private SortedTree<Siblings> twin = DotMap.NOTHING;
    private SortedTree<Siblings> merged = DotMap.NOTHING;

    /** Creates a merger. {@code canonical} re-encodes a stored key, and is null if keys have only one encoding. */
    public MergedEntries(StoreType type, @Nullable UnaryOperator<Bytes> canonical) {
        this.type = type;
        this.canonical = canonical;
    }

    /** Merges the current versions of both stores. The cost is proportional to the number of changes. */
    SortedTree<Siblings> update(SortedTree<Siblings> nextOwn, SortedTree<Siblings> nextTwin) {
        Set<Bytes> changed = new TreeSet<>();
        if (canonical != null || nextTwin.size() > 0) {
            nextOwn.changesSince(own).forEachRemaining(change -> changed.add(index(change.key(), nextOwn, nextTwin)));
            nextTwin.changesSince(twin).forEachRemaining(change -> changed.add(index(change.key(), nextOwn, nextTwin)));
        }
        own = nextOwn;
        twin = nextTwin;
        merged = isActive()
                ? merged.withAll(changed.stream()
                        .map(key -> new TreeChange<Siblings>(key, null, valuesOf(key)))
                        .toList())
                : own;
        return merged;
    }

    /** Returns whether the result may differ from the store's own tree. */
    boolean isActive() {
        return twin.size() > 0 || !aliases.isEmpty();
    }

    /** Returns the encodings under which a key may be stored, the canonical one last. */
    List<Bytes> encodings(Bytes key) {
        List<Bytes> all = new ArrayList<>(aliases.getOrDefault(key, Set.of()));
        all.add(key);
        return all;
    }

    private Bytes index(Bytes stored, SortedTree<Siblings> nextOwn, SortedTree<Siblings> nextTwin) {
        Bytes key = canonical == null ? stored : canonical.apply(stored);
        if (key.equals(stored)) {
            return stored;
        }
        if (nextOwn.get(stored) != null || nextTwin.get(stored) != null) {
            aliases.computeIfAbsent(key, unused -> new TreeSet<>()).add(stored);
        } else {
            aliases.computeIfPresent(key, (unused, known) -> known.remove(stored) && known.isEmpty() ? null : known);
        }
        return key;
    }

    private @Nullable Siblings valuesOf(Bytes key) {
        List<Sibling> values = new ArrayList<>(1);
        for (Bytes stored : encodings(key)) {
            values.addAll(all(own.get(stored)));
            for (Sibling other : all(twin.get(stored))) {
                if (type == StoreType.EXPIRING_MAP || TypedValue.isMapValue(other.value())) {
                    values.add(convert(other));
                }
            }
        }
        return Siblings.of(values);
    }

    private static List<Sibling> all(@Nullable Siblings siblings) {
        return siblings == null ? List.of() : siblings.all();
    }

    private Sibling convert(Sibling other) {
        Bytes value = type == StoreType.MAP
                ? TypedValue.read(other.value()).content()
                : new TypedValue(type.number(), false, TypedValue.FOR_EVER, other.value()).toBytes();
        // Negated, because each store numbers its own dots and subscribers identify a write by its dot.
        return new Sibling(new Dot(other.dot().origin(), -other.dot().counter()), other.stamp(), value);
    }
}
