package dev.grapevine.micrometer;

import dev.grapevine.observe.Destination;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;

/** Bounds the destination names that become tags, by the same rule as {@link MetersByName}. */
final class DestinationTags {

    private static final String OTHER = "other";

    private final int maxNames;
    private final Set<Destination> named = ConcurrentHashMap.newKeySet();
    private final AtomicIntegerArray counts = new AtomicIntegerArray(Destination.Kind.values().length);

    DestinationTags(int maxNames) {
        this.maxNames = maxNames;
    }

    @SuppressWarnings("EnumOrdinal") // an index that is never stored
    String of(Destination destination) {
        int kind = destination.kind().ordinal();
        if (counts.get(kind) < maxNames && !named.contains(destination)) {
            admit(destination, kind);
        }
        return named.contains(destination) ? destination.name() : OTHER;
    }

    private synchronized void admit(Destination destination, int kind) {
        if (counts.get(kind) < maxNames && !destination.name().equals(OTHER) && named.add(destination)) {
            counts.incrementAndGet(kind);
        }
    }
}
