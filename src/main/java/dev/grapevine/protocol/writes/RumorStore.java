package dev.grapevine.protocol.writes;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.protocol.frame.EpidemicFrame.Name;
import dev.grapevine.protocol.rumor.RumorSettings;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds the active (hot) rumors with their operations, and the identifiers of inactive (cold) ones for deduplication.
 * Both are bounded: the least recently sent hot rumor and the oldest identifier are evicted first.
 */
final class RumorStore {

    private final int maxRumors;
    private final long maxBytes;
    private final int maxKnown;

    /** Least recently sent first. */
    private final LinkedHashMap<Name, HotRumor> hot = new LinkedHashMap<>();

    private final LinkedHashSet<Name> cold = new LinkedHashSet<>();
    private long bytes;

    RumorStore(RumorSettings settings) {
        this.maxRumors = settings.maxRumors();
        this.maxBytes = settings.maxBytes();
        this.maxKnown = settings.maxKnown();
    }

    /** Returns the number of active rumors. */
    int hot() {
        return hot.size();
    }

    boolean knows(Name name) {
        return hot.containsKey(name) || cold.contains(name);
    }

    /** Returns an active rumor, or null. */
    @Nullable HotRumor find(Name name) {
        return hot.get(name);
    }

    boolean fits(long size) {
        return size <= maxBytes;
    }

    /**
     * Activates an unknown rumor that {@linkplain #fits fits}.
     *
     * @return the number of rumors evicted for it
     */
    int add(HotRumor rumor) {
        hot.put(rumor.name, rumor);
        bytes += rumor.bytes;
        int displaced = 0;
        for (Iterator<HotRumor> eldest = hot.values().iterator(); hot.size() > maxRumors || bytes > maxBytes; ) {
            HotRumor next = eldest.next();
            eldest.remove();
            cool(next);
            displaced++;
        }
        return displaced;
    }

    /** Selects wanted rumors up to the limits, least recently sent first, and moves them to the end of the queue. */
    List<HotRumor> take(int maxCount, long maxTakenBytes, Predicate<HotRumor> isWanted) {
        List<HotRumor> taken = new ArrayList<>();
        long takenBytes = 0;
        for (HotRumor rumor : hot.values()) {
            if (taken.size() >= maxCount) {
                break;
            }
            // The first one always fits, so that no rumor is too large to be sent.
            boolean fits = taken.isEmpty() || takenBytes + rumor.bytes <= maxTakenBytes;
            if (fits && isWanted.test(rumor)) {
                taken.add(rumor);
                takenBytes += rumor.bytes;
            }
        }
        if (taken.size() < hot.size()) {
            for (HotRumor rumor : taken) {
                hot.remove(rumor.name);
                hot.put(rumor.name, rumor);
            }
        }
        return taken;
    }

    /** Deactivates the matching rumors and remembers their identifiers. */
    void coolIf(Predicate<HotRumor> isOver) {
        for (Iterator<HotRumor> rumors = hot.values().iterator(); rumors.hasNext(); ) {
            HotRumor rumor = rumors.next();
            if (isOver.test(rumor)) {
                rumors.remove();
                cool(rumor);
            }
        }
    }

    private void cool(HotRumor rumor) {
        bytes -= rumor.bytes;
        remember(rumor.name);
    }

    /** Remembers the identifier of an inactive rumor. */
    void remember(Name name) {
        cold.add(name);
        BoundedMaps.evictEldest(cold, maxKnown);
    }
}
