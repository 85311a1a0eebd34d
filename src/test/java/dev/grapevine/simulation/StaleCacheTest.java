package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Instances read rows of one database through caches of their own and change them, while they are killed, cut off and restarted.
 * A load or a write takes up to 4 s, and an instance may be killed after it has changed a row and before it has told anybody.
 */
@Tag("full")
class StaleCacheTest {

    private static final int MEMBERS = 5;
    private static final int ROWS = 30;
    private static final Duration FAULTS = Duration.ofSeconds(20);
    private static final Duration LIMIT = Duration.ofSeconds(5);

    @Test
    void noEntryIsStaleFiveSecondsAfterTheLastChange() {
        Seeds.run("StaleCacheTest", 60, seed -> new Run(seed).check());
    }

    /** An application with a cache, in one life. */
    private static final class Instance {
        final Map<String, Integer> cache = new TreeMap<>();
        final SharedCache<String> shared;

        Instance(Grapevine grapevine, SimulationScheduler scheduler) {
            shared = new SharedCaches(grapevine, scheduler)
                    .registerTracked("rows", Codecs.utf8(), cache::remove, cache::clear);
        }
    }

    private static final class Run {
        private final SimulatedCluster cluster;
        private final SimulationRandom chance;
        private final Map<Integer, Instance> instances = new TreeMap<>();
        private final Map<String, Integer> database = new TreeMap<>();
        private int cached;

        Run(long seed) {
            cluster = SimulatedCluster.builder()
                    .members(MEMBERS)
                    .seed(seed)
                    .replay(Seeds.replay("StaleCacheTest", seed))
                    .start();
            chance = SimulationRandom.derive(seed, "rows");
            cluster.onStart((index, grapevine) -> instances.put(index, new Instance(grapevine, cluster.scheduler())));
            for (int row = 0; row < ROWS; row++) {
                database.put("row " + row, 0);
            }
            cluster.play(FaultSchedule.random(
                    seed,
                    MEMBERS,
                    FAULTS,
                    EnumSet.of(FaultSchedule.Kind.RESTART, FaultSchedule.Kind.CRASH, FaultSchedule.Kind.PARTITION)));
        }

        void check() {
            work(FAULTS, true);
            cluster.heal();
            cluster.awaitMembership(Duration.ofSeconds(60));
            work(LIMIT, false);
            assertFresh("after the instances have met again");

            int last = running();
            change(last);
            if (chance.nextBoolean()) {
                cluster.crash(last);
            }
            work(LIMIT, false);
            assertFresh("after the last change");
            assertThat(cached).isGreaterThan(100);
        }

        /** Reads all the time, each some milliseconds after the one before. */
        private void work(Duration length, boolean changes) {
            Duration end = cluster.time().plus(length);
            while (cluster.time().compareTo(end) < 0) {
                cluster.advance(Duration.ofMillis(chance.nextInt(1, 20)));
                int index = running();
                if (changes && chance.nextInt(10) == 0) {
                    change(index);
                } else {
                    read(instances.get(index));
                }
            }
        }

        private int running() {
            int index = chance.nextInt(MEMBERS);
            return cluster.isRunning(index) ? index : running();
        }

        private String row() {
            return "row " + chance.nextInt(ROWS);
        }

        private void read(Instance instance) {
            String row = row();
            if (!instance.cache.containsKey(row)) {
                int value = database.get(row);
                SharedCache.Load<String> load = instance.shared.beginLoad();
                later(4000, () -> load.store(row, () -> instance.cache.put(row, value)));
            }
        }

        private void change(int index) {
            String row = row();
            Instance instance = instances.get(index);
            SharedCache.Load<String> write = instance.shared.beginLoad();
            int value = database.merge(row, 1, Integer::sum);
            boolean puts = chance.nextBoolean();
            later(puts ? 4000 : 10, () -> {
                if (!cluster.isRunning(index) || instances.get(index) != instance) {
                    return;
                }
                if (puts) {
                    write.replace(row, () -> instance.cache.put(row, value));
                } else {
                    instance.shared.evict(row);
                }
            });
        }

        private void later(int mostMillis, Runnable task) {
            cluster.scheduler().schedule(task, chance.nextInt(1, mostMillis), TimeUnit.MILLISECONDS);
        }

        private void assertFresh(String when) {
            instances.forEach((index, instance) -> {
                if (cluster.isRunning(index)) {
                    cached += instance.cache.size();
                    instance.cache.forEach((row, value) -> {
                        if (!value.equals(database.get(row))) {
                            throw cluster.failure("node " + index + " has " + row + "=" + value + " and not "
                                    + database.get(row) + ", " + when);
                        }
                    });
                }
            });
        }
    }
}
