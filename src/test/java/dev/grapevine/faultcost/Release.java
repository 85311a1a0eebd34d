package dev.grapevine.faultcost;

import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.Faults;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** What the release on the class path offers. 0.7.0 lacks both methods. */
@NullMarked
final class Release {

    static final boolean CAN_STARVE = has(Faults.class, "starve");
    static final boolean HAS_GET_LATEST = has(ReplicatedMap.class, "getLatest");

    private Release() {}

    private static boolean has(Class<?> type, String name) {
        return Arrays.stream(type.getMethods())
                .anyMatch(method -> method.getName().equals(name));
    }
}
