package dev.grapevine.protocol.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class OriginPrunerTest {

    private static final int SEEDS = TestScale.seeds(20);

    /** Writes are lost on the way, members restart all the time, and one may be cut off, alone or with others. */
    @Test
    void overRandomHistoriesReplicasThatForgetHoldWhatThoseHoldThatNeverDo() {
        int forgotten = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            ForgettingWorld world = new ForgettingWorld(seed, 60, true);
            for (int i = 0; i < 4; i++) {
                world.start(0);
            }
            for (int step = 0; step < 1500; step++) {
                step(world);
            }
            world.settle();
            for (ForgettingReplica member : world.members) {
                assertThat(member.values()).as(world.toString()).isEqualTo(member.valuesOfTwin());
            }
            assertThat(world.mostNamed).as(world.toString()).isLessThan(150);
            forgotten += world.forgotten;
        }
        assertThat(forgotten).isGreaterThan(30 * SEEDS);
    }

    private static void step(ForgettingWorld world) {
        world.now += 1 + world.random.nextInt(10_000);
        ForgettingReplica member = world.members.get(world.random.nextInt(world.members.size()));
        int what = world.random.nextInt(100);
        if (what < 30) {
            member.put("k" + world.random.nextInt(12), 0.1);
        } else if (what < 45) {
            member.remove("k" + world.random.nextInt(12), 0.1);
        } else if (what < 80) {
            List<ForgettingReplica> peers = world.peersOf(member);
            if (!peers.isEmpty()) {
                member.pull(peers.get(world.random.nextInt(peers.size())));
            }
        } else if (what < 90) {
            world.stop(member);
            world.start(member.side);
        } else if (what < 95 && world.isWhole()) {
            world.forget(); // not soon after members were lost
        } else if (what < 97 && world.isWhole()) {
            member.cutOff();
        } else if (what < 99) {
            world.members.forEach(other -> other.side = 0);
        }
    }

    @Test
    void whoWasAwayForLongerThanAnybodyRemembersBringsWhatItWroteAndNothingThatWasRemoved() {
        for (long seed = 0; seed < SEEDS; seed++) {
            ForgettingWorld world = new ForgettingWorld(seed, 20, true);
            List<ForgettingReplica> first = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                first.add(world.start(0));
            }
            for (int i = 0; i < 12; i++) {
                first.get(i % 4).put("old" + i, 0);
            }
            world.settle();
            ForgettingReplica away = first.get(3);
            away.cutOff();
            for (int i = 0; i < 6; i++) {
                first.get(0).remove("old" + i, 0);
                away.put("new" + i, 0);
            }
            away.remove("old6", 0);
            away.put("old7", 0);
            String written = away.values().get("old7").first();
            for (int i = 0; i < 100; i++) {
                world.now += 1000;
                world.stop(world.members.stream()
                        .filter(member -> member.side == 0)
                        .findFirst()
                        .orElseThrow());
                world.start(0).put("k" + i % 5, 0);
                world.forget();
            }
            world.settle();
            Map<String, TreeSet<String>> held = away.values();
            String as = world + " " + held;
            assertThat(world.forgotten).as(as).isGreaterThan(50);
            assertThat(held).as(as).containsKeys("new0", "new1", "new2", "new3", "new4", "new5", "old8", "old11");
            assertThat(held).as(as).doesNotContainKeys("old0", "old1", "old2", "old3", "old4", "old5", "old6");
            assertThat(held.get("old7")).as(as).containsExactly(written);
        }
    }

    @Test
    @Tag("full")
    void contextsStayAsTheyAreHoweverManyMembersComeAndGo() {
        int restarts = Integer.getInteger("restarts", 1_000);
        ForgettingWorld world = new ForgettingWorld(1, 200, false);
        Map<String, TreeSet<String>> expected = new TreeMap<>();
        for (int i = 0; i < 5; i++) {
            world.start(0);
        }
        for (int i = 0; i < restarts; i++) {
            world.now += 170_000;
            ForgettingReplica leaving = world.members.get(world.random.nextInt(5));
            world.members.remove(leaving);
            ForgettingReplica fresh = world.start(0);
            String key = "k" + world.random.nextInt(500);
            if (world.random.nextInt(4) == 0) {
                fresh.remove(key, 0);
                expected.remove(key);
            } else {
                fresh.put(key, 0);
                expected.put(key, new TreeSet<>(List.of("v" + world.values)));
            }
            world.forget();
        }
        world.settle();
        Map<String, TreeSet<String>> held = world.members.get(0).values();
        held.keySet().removeIf(key -> key.startsWith("early"));
        assertThat(held).isEqualTo(expected);
        assertThat(world.mostNamed).isLessThan(400);
    }
}
