package dev.grapevine.swarm;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Derives from the injected faults which instances must have met. Those that have not need a seed to find each other. */
@NullMarked
final class ContactModel {

    /** The time that a new instance gets to join. */
    private static final long MEETING = 1_500;

    /** The longest interval between two dials of a seed. */
    private static final long REDIAL = 5_000;

    private record Pair(Instance one, Instance other) {}

    private final Timeline timeline;
    private final int seeds;
    private final Set<Pair> met = new HashSet<>();
    private final Map<Pair, Outage> strangers = new HashMap<>();

    ContactModel(Timeline timeline, int seeds) {
        this.timeline = timeline;
        this.seeds = seeds;
    }

    /** Call it several times a second, and when an instance starts. */
    void sample() {
        List<Instance> present = timeline.present();
        for (int i = 0; i < present.size(); i++) {
            for (Instance older : present.subList(0, i)) {
                if (!haveMet(present.get(i), older)) {
                    introduce(present.get(i), older, present);
                }
            }
        }
    }

    private void introduce(Instance younger, Instance older, List<Instance> present) {
        List<Instance> introducers = present.stream()
                .filter(third -> knows(younger, third) && knows(older, third))
                .filter(third -> timeline.hasRoute(younger, third) && timeline.hasRoute(older, third))
                .toList();
        // A new seed cannot dial the others. It waits for their dials, but only until one of them has given it a state.
        boolean awaitsDial = younger.host < seeds
                && older.host >= seeds
                && younger.startedAt > 0
                && timeline.now() < younger.startedAt + REDIAL
                && introducers.stream().noneMatch(third -> third != younger && haveMet(third, older));
        boolean mayBeOvertaken = awaitsDial
                && present.stream().anyMatch(third -> third.startedAt < younger.startedAt && !haveMet(third, older));
        if (introducers.isEmpty() || mayBeOvertaken) {
            strangers.compute(
                    new Pair(younger, older),
                    (pair, earlier) -> timeline.addStrangers(younger, older, mayBeOvertaken, earlier));
        } else if (!awaitsDial
                && wereInTouch(younger, older)
                && introducers.stream().anyMatch(third -> wereInTouch(younger, third) && wereInTouch(older, third))) {
            met.add(new Pair(younger, older));
            met.add(new Pair(older, younger));
        }
    }

    boolean haveMet(Instance one, Instance other) {
        return one == other || met.contains(new Pair(one, other));
    }

    private boolean knows(Instance instance, Instance other) {
        return other.host < seeds || haveMet(instance, other);
    }

    private boolean wereInTouch(Instance one, Instance other) {
        long since = timeline.now() - MEETING;
        return Math.max(one.startedAt, other.startedAt) <= since
                && timeline.wereConnected(one, other, since, timeline.now());
    }
}
