package dev.grapevine.protocol.stores.readiness;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.Trait;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.LocalWriter;
import dev.grapevine.protocol.stores.StoreReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The removals that could not wait for the initial sync, mainly because their caller may be the one that starts the node.
 * A removal affects only the values that it has seen, so each is repeated for the older values that the sync brings.
 */
final class EarlyRemovals {

    /** As many as can be buffered before the bind. Further removals are applied only once. */
    private static final int MAX_KEYS = 65_536;

    private record Slot(String store, Bytes key) {}

    private final StoreReader stores;
    private final LocalWriter writer;
    private final Map<Slot, Long> removedAt = new LinkedHashMap<>();

    EarlyRemovals(StoreReader stores, LocalWriter writer) {
        this.stores = stores;
        this.writer = writer;
    }

    void record(Input.Write write, Time now) {
        Slot slot = new Slot(write.store(), write.key());
        removedAt.remove(slot);
        if (write.value() == null
                && removedAt.size() < MAX_KEYS
                && !Trait.INTERNAL.appliesToStore(TypedValue.name(slot.store))) {
            removedAt.put(slot, now.wallMillis());
        }
    }

    /** Follows a correction of the clock. */
    void shift(long millis) {
        removedAt.replaceAll((slot, at) -> at + millis);
    }

    void clear() {
        removedAt.clear();
    }

    boolean isEmpty() {
        return removedAt.isEmpty();
    }

    void repeat(Time now, Effects out) {
        Map<String, List<Input.Write>> due = new LinkedHashMap<>();
        removedAt.forEach((slot, millis) -> {
            Input.Write removal = new Input.Write(slot.store, slot.key, null);
            Stream.concat(Stream.of(removal), writer.replacedInTwin(slot.store, List.of(removal)).stream())
                    .filter(write -> isOlder(write, millis))
                    .forEach(write -> due.computeIfAbsent(write.store(), store -> new ArrayList<>())
                            .add(write));
        });
        due.forEach((store, removals) -> writer.write(store, removals, now, out));
    }

    private boolean isOlder(Input.Write removal, long millis) {
        Siblings held = stores.held(removal.store()).get(removal.key());
        return held != null && held.winner().stamp().millis() < millis;
    }
}
