package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Selects random members from small collections. */
final class RandomSelection {

    private RandomSelection() {}

    /** Returns a uniformly random member that matches, or null if none does. */
    static @Nullable Origin one(Collection<Origin> members, Predicate<Origin> wanted, RandomGenerator random) {
        List<Origin> fitting = new ArrayList<>();
        for (Origin member : members) {
            if (wanted.test(member)) {
                fitting.add(member);
            }
        }
        return fitting.isEmpty() ? null : fitting.get(random.nextInt(fitting.size()));
    }
}
