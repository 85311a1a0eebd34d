package dev.grapevine.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Replicas of a typed store whose operations and states come in any order, each compared with what it should show. */
final class ShownWorld {

    static final long GRACE = 300;

    /** An operation as it travels. */
    record Operation(Bytes key, Dot dot, @Nullable Sibling written, List<Dot> superseded) {}

    /** One member: what it holds, shows, takes for present and has told. */
    final class Replica {
        final Origin self;
        final DotMap map = new DotMap();
        final Set<Origin> present = new TreeSet<>();
        final VisibleEntries shown;
        final Map<Bytes, Sibling> told = new TreeMap<>();
        final List<Operation> waiting = new ArrayList<>();
        private @Nullable StateMerge merge;
        private long counter;

        private Replica(Origin self) {
            this.self = self;
            this.shown = new VisibleEntries(
                    map, self, present::contains, GRACE + self.id().low(), hidden -> true);
        }

        /** Writes or removes what it holds, hidden values too, as a store does. */
        void write(Bytes key, @Nullable Bytes value) {
            Siblings held = map.entries().get(key);
            if (held != null || value != null) {
                List<Sibling> all = held == null ? List.of() : held.all();
                make(key, value, all.stream().map(Sibling::dot).toList());
            } else {
                shown.removed(key);
            }
        }

        private void make(Bytes key, @Nullable Bytes value, List<Dot> superseded) {
            Dot dot = new Dot(self, ++counter);
            Sibling written = value == null ? null : new Sibling(dot, new HybridTimestamp(now, (int) counter), value);
            Operation operation = new Operation(key, dot, written, superseded);
            apply(operation);
            replicas.stream().filter(other -> other != this).forEach(other -> other.waiting.add(operation));
        }

        void apply(Operation operation) {
            Siblings before = map.entries().get(operation.key);
            map.apply(operation.key, operation.dot, operation.written, operation.superseded);
            KeyChange change = shown.applied(operation.key, before, operation.dot.origin(), now);
            tell(change == null ? List.of() : List.of(change));
        }

        /** Takes in one of the operations that are on their way, if its turn has come. */
        void receive(SplittableRandom random) {
            if (waiting.isEmpty()) {
                return;
            }
            Operation operation = waiting.get(random.nextInt(waiting.size()));
            boolean isKnown = map.context().contains(operation.dot);
            if (!isKnown && map.firstMissing(operation.superseded) == null) {
                apply(operation);
                isKnown = true;
            }
            if (isKnown) {
                waiting.remove(operation);
            }
        }

        /** Makes a step of a merge, and begins one if none is under way. Now and then it is given up in the end. */
        void merge(Replica other, int keys) {
            StateMerge current = merge == null ? shown.merge(other.map.snapshot()) : merge;
            merge = current;
            if (!shown.step(keys, now)) {
                return;
            }
            merge = null;
            if (keys % 7 == 0) {
                current.abandon();
                shown.abandoned();
            } else {
                shown.merged(current.complete());
                told.clear();
                entries().forEach((key, held) -> told.put(key, held.winner()));
            }
        }

        void presence(Origin member, boolean isPresent) {
            if (isPresent ? present.add(member) : present.remove(member)) {
                shown.memberChanged(member.id());
            }
        }

        /** What a tick does: hides and shows, writes again what was lost, removes what is over. */
        void tick() {
            settle();
            for (VisibleEntries.Lost lost : shown.takeLost()) {
                if (map.entries().get(lost.key()) == null) {
                    make(lost.key(), lost.value(), List.of());
                }
            }
            for (Bytes key = shown.nextRemoval(now); key != null; key = shown.nextRemoval(now)) {
                make(key, null, shown.removable(key, now));
            }
        }

        void settle() {
            do {
                tell(shown.proceed(now, 3));
            } while (shown.isUnfinished(now));
        }

        private void tell(List<KeyChange> changes) {
            for (KeyChange change : changes) {
                if (change.shown() == null) {
                    assertThat(told.remove(change.key()))
                            .as("something that was shown")
                            .isNotNull();
                } else {
                    told.put(change.key(), change.shown());
                }
            }
        }

        Map<Bytes, Siblings> entries() {
            Map<Bytes, Siblings> entries = new HashMap<>();
            shown.entries().iterator(null).forEachRemaining(entry -> entries.put(entry.getKey(), entry.getValue()));
            return entries;
        }

        /** Every value whose time is not over and whose writer, if it is a presence, is here. */
        Map<Bytes, Set<Dot>> expected() {
            Map<Bytes, Set<Dot>> expected = new HashMap<>();
            map.entries().iterator(null).forEachRemaining(entry -> {
                Set<Dot> dots = new TreeSet<>();
                for (Sibling sibling : entry.getValue().all()) {
                    TypedValue value = TypedValue.read(sibling.value());
                    boolean isOver = value.timeToLive() != TypedValue.FOR_EVER
                            && sibling.stamp().millis() + value.timeToLive() <= now;
                    if (!isOver
                            && (!value.isPresence()
                                    || present.contains(sibling.dot().origin()))) {
                        dots.add(sibling.dot());
                    }
                }
                if (!dots.isEmpty()) {
                    expected.put(entry.getKey(), dots);
                }
            });
            return expected;
        }

        void check(String when) {
            settle();
            Map<Bytes, Set<Dot>> dots = new HashMap<>();
            Map<Bytes, Sibling> winners = new HashMap<>();
            entries().forEach((key, held) -> {
                dots.put(
                        key, new TreeSet<>(held.all().stream().map(Sibling::dot).toList()));
                winners.put(key, held.winner());
            });
            assertThat(dots).as("%s: shown at %s", when, self).isEqualTo(expected());
            assertThat(told).as("%s: told at %s", when, self).isEqualTo(winners);
        }

        boolean isMerging() {
            return merge != null;
        }
    }

    final List<Replica> replicas = new ArrayList<>();
    long now = 1_000_000;

    ShownWorld(int members) {
        for (int i = 1; i <= members; i++) {
            replicas.add(new Replica(new Origin(new MemberId(0, i), 1)));
        }
        replicas.forEach(one -> replicas.forEach(other -> one.presence(other.self, true)));
    }

    Replica get(int index) {
        return Objects.requireNonNull(replicas.get(index));
    }

    /** All that is on its way arrives everywhere. */
    void deliver(SplittableRandom random) {
        while (replicas.stream().anyMatch(replica -> !replica.waiting.isEmpty())) {
            replicas.forEach(replica -> replica.receive(random));
        }
    }
}
