package dev.grapevine.protocol.stores.readiness;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The map entries with a time to live that were written before the initial sync. Their deadlines follow a clock that
 * has not been compared yet, so they are written again if it proves wrong.
 */
@NullMarked
final class EarlyDeadlines {

    /** As many as can be buffered before the bind. */
    private static final int MAX_KEYS = 65_536;

    private record Slot(String store, Bytes key) {}

    private final AntiEntropyCore stores;
    private final Set<Slot> written = new LinkedHashSet<>();

    EarlyDeadlines(AntiEntropyCore stores) {
        this.stores = stores;
    }

    void record(Input.Write write) {
        Bytes value = write.value();
        if (value != null && written.size() < MAX_KEYS && TypedValue.isTyped(write.store()) && isEntry(value)) {
            written.add(new Slot(write.store(), write.key()));
        }
    }

    private static boolean isEntry(Bytes value) {
        return TypedValue.isMapValue(value) && !TypedValue.isRenewal(value);
    }

    void clear() {
        written.clear();
    }

    /**
     * Repeats the writes that nothing has replaced, and that had not expired before the time moved by an amount. One
     * that is merged with concurrent values replaces only itself.
     */
    void repeat(long movedMillis, Time now, Effects out) {
        Map<String, List<Input.Write>> due = new LinkedHashMap<>();
        for (Slot slot : written) {
            Siblings held = stores.registry().held(slot.store).get(slot.key);
            Siblings lasting = held == null ? null : held.lasting(now.wallMillis() - movedMillis);
            if (lasting == null) {
                continue;
            }
            boolean isMerged = stores.mergesValues(slot.store);
            for (Sibling early : isMerged ? lasting.all() : List.of(lasting.winner())) {
                if (stores.writers().isOwn(early.dot().origin()) && isEntry(early.value())) {
                    due.computeIfAbsent(slot.store, store -> new ArrayList<>())
                            .add(new Input.Write(
                                    slot.store, slot.key, early.value(), isMerged ? List.of(early.dot()) : null));
                }
            }
        }
        due.forEach((store, writes) -> stores.localWriter().write(store, writes, now, out));
    }
}
