package dev.grapevine.faultcost;

import dev.grapevine.Grapevine;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.Faults;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** What the release on the class path offers. */
@NullMarked
final class Release {

    static final boolean CAN_STARVE = has(Faults.class, "starve");
    static final boolean HAS_GET_LATEST = has(ReplicatedMap.class, "getLatest");

    /** Up to 0.9.0, a majority needs a configured size. */
    static final boolean TRACKS_VOTERS = has(Grapevine.class, "trackedQuorum");

    private Release() {}

    private static boolean has(Class<?> type, String name) {
        return Arrays.stream(type.getMethods())
                .anyMatch(method -> method.getName().equals(name));
    }
}
