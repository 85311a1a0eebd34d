package dev.grapevine.crdt;

import static dev.grapevine.crdt.TypedValue.FOR_EVER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.ShownWorld.Replica;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What readers see of a typed store. */
@Tag("ci")
class VisibleEntriesTest {

    private static final int SEEDS = TestScale.seeds(500);
    private static final Bytes KEY = Bytes.utf8("k");

    private static Bytes value(String text, long timeToLive) {
        return new TypedValue(7, false, timeToLive, Bytes.utf8(text)).toBytes();
    }

    private static Bytes presence(String text) {
        return new TypedValue(6, true, FOR_EVER, Bytes.utf8(text)).toBytes();
    }

    @Test
    void whatIsShownAlwaysEqualsAllEntriesWithoutThoseThatAreOverAndThoseOfMembersThatHaveGone() {
        for (long seed = 1; seed <= SEEDS; seed++) {
            run(seed);
        }
    }

    private static void run(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        ShownWorld world = new ShownWorld(3 + random.nextInt(3));
        for (int step = 0; step < 150; step++) {
            Replica replica = world.get(random.nextInt(world.replicas.size()));
            Replica other = world.get(random.nextInt(world.replicas.size()));
            switch (random.nextInt(8)) {
                case 0, 1 -> write(replica, random, step);
                case 2, 3, 4 -> replica.receive(random);
                case 5 -> replica.merge(other, 1 + random.nextInt(20));
                case 6 -> replica.presence(other.self, other == replica || random.nextBoolean());
                default -> world.now += random.nextInt(60);
            }
            if (random.nextInt(4) == 0) {
                replica.tick();
            }
            for (Replica each : world.replicas) {
                each.check("seed " + seed + ", step " + step);
            }
        }
        end(world, random, "seed " + seed);
    }

    private static Bytes own(Replica replica) {
        return Bytes.utf8("p" + replica.self.id().low());
    }

    private static void write(Replica replica, SplittableRandom random, int step) {
        Bytes own = own(replica);
        Bytes key = Bytes.utf8("k" + random.nextInt(5));
        switch (random.nextInt(6)) {
            case 0 -> replica.write(key, null);
            case 1 -> replica.write(own, null);
            case 2 -> replica.write(own, presence("at " + step));
            case 3 -> replica.write(key, value("v" + step, FOR_EVER));
            default -> replica.write(key, value("v" + step, 1 + random.nextInt(200)));
        }
    }

    /** All meet again, all is removed, and nothing is left to be done or remembered. */
    private static void end(ShownWorld world, SplittableRandom random, String seed) {
        for (Replica replica : world.replicas) {
            while (replica.isMerging()) {
                replica.merge(replica, 100);
            }
            world.replicas.forEach(other -> replica.presence(other.self, true));
        }
        for (int round = 0; round < 3; round++) {
            world.replicas.forEach(Replica::tick);
            world.deliver(random);
            world.now += 2 * ShownWorld.GRACE;
        }
        for (Replica replica : world.replicas) {
            replica.check(seed + ", in the end");
            assertThat(replica.map.entries().sum())
                    .as("%s: all hold the same", seed)
                    .isEqualTo(world.get(0).map.entries().sum());
            assertThat(replica.map.entries().size())
                    .as("%s: what is hidden is removed in the end", seed)
                    .isEqualTo(replica.shown.entries().size());
        }
        for (Replica replica : world.replicas) {
            world.get(0).entries().keySet().stream()
                    .filter(key -> key.utf8().startsWith("k") || key.equals(own(replica)))
                    .forEach(key -> replica.write(key, null));
        }
        world.deliver(random);
        world.now += 10 * ShownWorld.GRACE;
        for (Replica replica : world.replicas) {
            replica.tick();
            world.replicas.forEach(other -> replica.shown.memberChanged(other.self.id()));
            replica.settle();
            world.replicas.forEach(other -> replica.shown.memberChanged(other.self.id()));
            assertThat(replica.shown.next())
                    .as("%s: nothing is remembered", seed)
                    .isEqualTo(Long.MAX_VALUE);
        }
    }

    @Test
    void aValueThatComesAfterItsTimeIsAppliedAndNeverShown() {
        ShownWorld world = new ShownWorld(2);
        Replica replica = world.get(0);
        world.get(1).write(KEY, value("v", 100));
        world.now += 100;
        replica.receive(new SplittableRandom(1));
        assertThat(replica.told).isEmpty();
        assertThat(replica.shown.entries().size()).isZero();
        assertThat(replica.map.entries().size()).isEqualTo(1);
        replica.check("late");
    }

    @Test
    void theWriterRemovesWhatIsOverAtOnceAndOthersAfterATimeOfGrace() {
        ShownWorld world = new ShownWorld(2);
        Replica writer = world.get(0);
        Replica other = world.get(1);
        writer.write(KEY, value("v", 100));
        other.receive(new SplittableRandom(1));
        assertThat(other.shown.next()).isEqualTo(world.now + 100);
        world.now += 100;
        other.tick();
        assertThat(other.map.entries().size()).isEqualTo(1);
        writer.tick();
        assertThat(writer.map.entries().size()).isZero();
        other.receive(new SplittableRandom(1));
        assertThat(other.map.entries().size()).isZero();
        assertThat(other.shown.next()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aPresenceThatComesAfterItsWriterHasGoneIsHiddenAndRemovedInTheEnd() {
        ShownWorld world = new ShownWorld(2);
        Replica replica = world.get(0);
        world.get(1).write(KEY, presence("v"));
        replica.presence(world.get(1).self, false);
        replica.receive(new SplittableRandom(1));
        replica.check("late");
        assertThat(replica.shown.entries().size()).isZero();
        world.now += 2 * ShownWorld.GRACE;
        replica.tick();
        assertThat(replica.map.entries().size()).isZero();
    }

    @Test
    void aPresenceThatOthersHaveRemovedIsWrittenAgainUnlessItsMemberHasTakenItAway() {
        ShownWorld world = new ShownWorld(2);
        Replica owner = world.get(0);
        Replica other = world.get(1);
        owner.write(KEY, presence("v"));
        other.receive(new SplittableRandom(1));
        other.presence(owner.self, false);
        other.settle();
        world.now += 2 * ShownWorld.GRACE;
        other.tick();
        owner.receive(new SplittableRandom(1));
        assertThat(owner.map.entries().size()).isZero();
        owner.tick();
        owner.check("written again");
        assertThat(owner.shown.entries().size()).isEqualTo(1);

        other.receive(new SplittableRandom(1));
        world.now += 2 * ShownWorld.GRACE;
        other.tick();
        owner.receive(new SplittableRandom(1));
        assertThat(owner.map.entries().size()).isZero();
        owner.write(KEY, null);
        owner.tick();
        assertThat(owner.map.entries().size()).isZero();
    }

    @Test
    void whatAClockThatWasAheadTookForOverIsShownAgainWhenItIsSetRight() {
        ShownWorld world = new ShownWorld(2);
        world.get(1).write(KEY, value("v", 10_000));
        Replica replica = world.get(0);
        replica.receive(new SplittableRandom(1));
        world.now += 3_600_000;
        replica.check("ahead");
        assertThat(replica.shown.entries().size()).isZero();
        replica.tick();
        world.now -= 3_600_000;
        replica.check("set right");
        assertThat(replica.shown.entries().size()).isEqualTo(1);
        world.now += 10_000;
        replica.check("over");
        assertThat(replica.shown.entries().size()).isZero();
    }

    @Test
    void whatOthersHaveWrittenIsNotRemovedByAMemberWhoseClockIsAhead() {
        ShownWorld world = new ShownWorld(2);
        Replica writer = world.get(0);
        writer.write(KEY, value("v", 10_000));
        Replica ahead = world.get(1);
        ahead.receive(new SplittableRandom(1));
        world.now += 3_600_000;
        ahead.tick();
        world.now += 3_600_000;
        ahead.tick();
        assertThat(ahead.map.entries().size()).isEqualTo(1);
        ahead.presence(writer.self, false);
        world.now += 2 * ShownWorld.GRACE;
        ahead.tick();
        assertThat(ahead.map.entries().size()).isZero();
    }

    private static final Origin SELF = new Origin(new MemberId(0, 1), 1);
    private static final Origin WRITER = new Origin(new MemberId(0, 2), 1);

    /** Writes entries that are over at times from 1000 to 1999. */
    private static void write(DotMap map, int count, VisibleEntries shown) {
        for (int i = 1; i <= count; i++) {
            Dot dot = new Dot(WRITER, i);
            Bytes key = Bytes.utf8("key-" + i);
            map.apply(key, dot, new Sibling(dot, new HybridTimestamp(i % 1000, 0), value("v", 1000)), List.of());
            shown.applied(key, null, WRITER, 0);
        }
    }

    private static VisibleEntries shown(DotMap map) {
        return new VisibleEntries(map, SELF, SELF::equals, 0, hidden -> true);
    }

    /** How many keys are shown otherwise at a time than before, which takes several steps. */
    private static long look(VisibleEntries shown, long now) {
        long changes = 0;
        do {
            int step = shown.proceed(now, 512).size();
            assertThat(step).isLessThanOrEqualTo(512);
            changes += step;
        } while (shown.isUnfinished(now));
        return changes;
    }

    @Test
    void aStateOfWhichMuchIsOverIsLookedAtInStepsAndShownInTheLast() {
        int count = 10_000;
        DotMap there = new DotMap();
        write(there, count, shown(there));
        Dot dot = new Dot(WRITER, count + 1);
        there.apply(KEY, dot, new Sibling(dot, new HybridTimestamp(0, 0), value("v", FOR_EVER)), List.of());
        DotMap map = new DotMap();
        VisibleEntries shown = shown(map);

        StateMerge merge = shown.merge(there.snapshot());
        int steps = 1;
        for (; !shown.step(800, 2000); steps++) {
            assertThat(shown.entries().size()).isZero();
        }
        shown.merged(merge.complete());

        assertThat(steps).as("800 keys joined in each, then 100 looked at").isEqualTo(count / 800 + count / 100);
        assertThat(map.entries().size()).isEqualTo(count + 1);
        assertThat(shown.entries().size()).isEqualTo(1);
        assertThat(shown.entries().get(KEY)).isNotNull();
    }

    @Test
    @Tag("full")
    void manyEntriesThatAreOverWithinASecondAreHiddenInStepsAndLeaveNothing() {
        int count = 100_000;
        DotMap map = new DotMap();
        VisibleEntries shown = shown(map);
        write(map, count, shown);
        assertThat(look(shown, 2000)).isEqualTo(count);
        assertThat(shown.entries().size()).isZero();
        assertThat(look(shown, 0)).as("the clock is set right").isEqualTo(count);
        assertThat(shown.entries().size()).isEqualTo(count);
        assertThat(look(shown, 2000)).isEqualTo(count);
        long removed = 0;
        for (Bytes key = shown.nextRemoval(2000); key != null; key = shown.nextRemoval(2000)) {
            Siblings before = map.entries().get(key);
            map.apply(key, new Dot(SELF, ++removed), null, shown.removable(key, 2000));
            shown.applied(key, before, SELF, 2000);
        }
        assertThat(removed).isEqualTo(count);
        assertThat(map.entries().size()).isZero();
        assertThat(shown.next()).isEqualTo(Long.MAX_VALUE);
        assertThat(shown.entries()).isSameAs(map.entries());
    }
}
