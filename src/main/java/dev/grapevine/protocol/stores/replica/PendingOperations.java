package dev.grapevine.protocol.stores.replica;

import dev.grapevine.clock.Dot;
import dev.grapevine.protocol.frame.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Buffers operations that arrived before an operation that they supersede. Bounded by count and bytes. Evicting the
 * oldest loses no data, because anti-entropy redelivers every operation that was not applied.
 */
final class PendingOperations {

    private final Map<Dot, Operation> held = new LinkedHashMap<>();
    /** Never iterated, so hash order cannot affect determinism. */
    private final Map<Dot, List<Operation>> byMissing = new HashMap<>();

    private final int maxOperations;
    private final long maxBytes;
    private long bytes;

    PendingOperations(int maxOperations, long maxBytes) {
        this.maxOperations = maxOperations;
        this.maxBytes = maxBytes;
    }

    boolean contains(Dot dot) {
        return held.containsKey(dot);
    }

    int size() {
        return held.size();
    }

    /** Buffers an operation until the missing dot is applied, and returns the operations evicted for it. */
    List<Operation> add(Operation operation, Dot missing) {
        held.put(operation.dot(), operation);
        byMissing.computeIfAbsent(missing, dot -> new ArrayList<>(1)).add(operation);
        bytes += operation.size();
        List<Operation> evicted = new ArrayList<>();
        Iterator<Operation> oldest = held.values().iterator();
        while (held.size() > maxOperations || bytes > maxBytes) {
            Operation out = oldest.next();
            oldest.remove();
            bytes -= out.size();
            evicted.add(out);
        }
        if (held.isEmpty()) {
            byMissing.clear();
        } else {
            evicted.forEach(this::unlist);
        }
        return evicted;
    }

    private void unlist(Operation evicted) {
        for (Dot superseded : evicted.superseded()) {
            byMissing.computeIfPresent(
                    superseded, (dot, waiting) -> waiting.remove(evicted) && waiting.isEmpty() ? null : waiting);
        }
    }

    /** Removes and returns the operations that waited for a dot. They may still be waiting for other dots. */
    List<Operation> release(Dot applied) {
        List<Operation> waiting = byMissing.isEmpty() ? null : byMissing.remove(applied);
        if (waiting == null) {
            return List.of();
        }
        for (Operation operation : waiting) {
            held.remove(operation.dot());
            bytes -= operation.size();
        }
        return waiting;
    }

    /** Removes and returns all operations. */
    List<Operation> releaseAll() {
        List<Operation> all = new ArrayList<>(held.values());
        held.clear();
        byMissing.clear();
        bytes = 0;
        return all;
    }
}
