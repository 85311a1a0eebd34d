package dev.grapevine.swarm;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Derives from the injected faults which instances must have met. Those that have not need a seed to find each other. */
@NullMarked
final class ContactModel {

    private record Pair(Instance one, Instance other) {}

    private final Timeline timeline;
    private final int seeds;
    private final Set<Pair> met = new HashSet<>();

    ContactModel(Timeline timeline, int seeds) {
        this.timeline = timeline;
        this.seeds = seeds;
    }

    /** Call it several times a second, and when an instance starts. */
    void sample() {
        List<Instance> present = timeline.present();
        long since = timeline.now() - Timeline.TRANSFER;
        for (Instance one : present) {
            for (Instance other : present) {
                if (haveMet(one, other)) {
                    continue;
                }
                List<Instance> introducers = present.stream()
                        .filter(third -> knows(one, third) && knows(other, third))
                        .toList();
                if (introducers.stream()
                        .noneMatch(third -> timeline.hasRoute(one, third) && timeline.hasRoute(other, third))) {
                    timeline.addStrangers(one, other);
                } else if (introducers.stream()
                                .anyMatch(third -> wereInTouch(one, third, since) && wereInTouch(other, third, since))
                        && wereInTouch(one, other, since)) {
                    met.add(new Pair(one, other));
                }
            }
        }
    }

    boolean haveMet(Instance one, Instance other) {
        return one == other || met.contains(new Pair(one, other));
    }

    private boolean knows(Instance instance, Instance other) {
        return other.host < seeds || haveMet(instance, other);
    }

    private boolean wereInTouch(Instance one, Instance other, long since) {
        return Math.max(one.startedAt, other.startedAt) <= since
                && timeline.wereConnected(one, other, since, timeline.now());
    }
}
