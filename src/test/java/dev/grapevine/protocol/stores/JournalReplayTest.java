package dev.grapevine.protocol.stores;

import static dev.grapevine.protocol.stores.CoreNetwork.STORE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Restore.Syncing;
import dev.grapevine.protocol.step.JournalEntry;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.storage.log.MemoryDisk;
import dev.grapevine.storage.log.Start;
import dev.grapevine.storage.log.StoreContent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whatever changes the stores of a member, its files replay to the same state. A failure names the seed. */
@Tag("ci")
class JournalReplayTest {

    private static final int MEMBERS = 3;
    private static final String EXPIRING = TypedValue.store("sessions");
    private static final String PRESENCE = TypedValue.store("online");

    /** Runs a scenario for each seed, and returns the clusters. */
    private static List<Cluster> forSeeds(int full, Consumer<Cluster> scenario) {
        List<Cluster> all = new ArrayList<>();
        for (long seed = 0; seed < TestScale.seeds(full); seed++) {
            Cluster cluster = new Cluster(seed);
            scenario.accept(cluster);
            all.add(cluster);
        }
        return all;
    }

    private static void assertHappened(List<Cluster> clusters, ProtocolEvent event) {
        assertThat(clusters.stream()
                        .mapToInt(cluster -> cluster.net.noted(event))
                        .sum())
                .as(event.name())
                .isPositive();
    }

    @Test
    @Tag("full")
    void underRandomWritesPartitionsAndRestarts() {
        List<Cluster> clusters = forSeeds(30, cluster -> {
            for (int step = 0; step < 400; step++) {
                cluster.actAtRandom();
                cluster.run(cluster.random.nextInt(600));
            }
        });
        assertHappened(clusters, ProtocolEvent.STATE_TRANSFERRED);
        assertThat(clusters).as("a tombstone was evicted").anyMatch(cluster -> cluster.evictions > 0);
    }

    @Test
    void acrossRangeReconciliation() {
        List<Cluster> clusters = forSeeds(5, cluster -> {
            for (int i = 0; i < 1200; i++) {
                cluster.net.write(0, "k" + i, "v");
            }
            cluster.run(1000);
            cluster.isolate(2);
            for (int i = 0; i < 150; i++) {
                cluster.net.write(i % MEMBERS, "k" + cluster.random.nextInt(1400), i % 4 == 0 ? null : "w");
            }
            cluster.net.linkAll();
            for (int i = 0; i < 20; i++) {
                cluster.net.write(i % MEMBERS, "k" + cluster.random.nextInt(1400), "meanwhile");
                cluster.run(50);
            }
        });
        assertHappened(clusters, ProtocolEvent.STATE_COMPARED);
    }

    @Test
    void acrossTheHealingOfADivergedMember() {
        List<Cluster> clusters = forSeeds(10, cluster -> {
            IntStream.range(0, 30).forEach(i -> cluster.net.write(i % MEMBERS, "k" + i, "v"));
            cluster.run(1000);
            StoredState right = cluster.net.core(2).registry.capture().get(0);
            Map.Entry<Bytes, Siblings> entry = right.state().entries().at(cluster.random.nextInt(30));
            Sibling held = entry.getValue().winner();
            DotMap.Snapshot wrong = new DotMap.Snapshot(
                    right.state().context(),
                    right.state().entries().with(entry.getKey(), new Sibling(held.dot(), held.stamp(), Bytes.EMPTY)));
            cluster.starts[2].directory.rebuild(List.of(new StoredState(STORE, wrong, 0)));
            cluster.restart(2, cluster.disks[2]);
            cluster.net.linkAll();
            cluster.run(5000);
        });
        assertHappened(clusters, ProtocolEvent.STATE_HEALED);
    }

    @Test
    @Tag("full")
    void acrossPruningAndTheReturnOfABackupWithAnotherPrunedHistory() {
        List<Cluster> clusters = forSeeds(10, cluster -> {
            cluster.restartInTurn(12);
            cluster.isolate(2);
            cluster.net.write(2, "only in the backup", "v");
            MemoryDisk backup = cluster.disks[2].copy();
            assertThat(cluster.floor(2)).isPositive();
            cluster.restart(2, new MemoryDisk());
            cluster.restartInTurn(12);
            // So many that the merge takes several steps, between which the floor has been given up.
            IntStream.range(0, 5000).forEach(i -> cluster.net.write(0, "many " + i, "v"));
            cluster.net.run(5000);
            cluster.net.epochOfNextStart = 1_700_000_000_000L;
            cluster.restart(2, backup);
            cluster.net.write(2, "under a pruned epoch", "v");
            cluster.net.linkAll();
            cluster.run(25_000); // with equal entries, the floor follows in idle rounds, up to 12.5 s apart
            assertThat(cluster.floor(2)).isEqualTo(cluster.floor(0));
        });
        assertHappened(clusters, ProtocolEvent.STATE_TRANSFERRED);
    }

    @Test
    @Tag("full")
    void acrossTheExpiryOfEntriesUntilTheJournalIsSilent() {
        forSeeds(10, cluster -> {
            for (int i = 0; i < 50; i++) {
                cluster.writeExpiring(i % MEMBERS);
                cluster.run(200);
            }
            cluster.run(150_000);
            assertThat(cluster.net.core(0).digest(EXPIRING)).isZero();
            long bytes = cluster.disks[0].bytes();
            cluster.run(60_000);
            assertThat(cluster.disks[0].bytes()).isEqualTo(bytes);
        });
    }

    /** Cores with short operation logs and small limits, whose files are checked after each step that writes them. */
    private static final class Cluster {

        final long seed;
        final SplittableRandom random;
        final CoreNetwork net;
        final MemoryDisk[] disks = new MemoryDisk[MEMBERS];
        final Start[] starts = new Start[MEMBERS];
        int evictions;

        Cluster(long seed) {
            this.seed = seed;
            this.random = new SplittableRandom(seed);
            this.net = new CoreNetwork(
                    MEMBERS, Fixture.settings(600, 2000, 100, 100), new OriginPruner.Limits(8, 4, 12), random.split());
            net.journals = (at, changes) -> append(at, changes.entries());
            IntStream.range(0, MEMBERS).forEach(at -> start(at, new MemoryDisk()));
            net.linkAll();
        }

        private void start(int at, MemoryDisk disk) {
            disks[at] = disk;
            starts[at] = new Start(disk);
            net.step(
                    at,
                    (core, now, out) ->
                            core.restore(new Input.Restore(starts[at].stores, Syncing.IN_BACKGROUND), now, out));
            check(at);
        }

        void restart(int at, MemoryDisk disk) {
            net.run(1); // for a new epoch
            net.restart(at);
            start(at, disk);
        }

        private void append(int at, List<JournalEntry> entries) {
            starts[at].directory.append(entries);
            for (JournalEntry entry : entries) {
                if (entry instanceof JournalEntry.Replaced replaced) {
                    evictions += replaced.after().state().context().equals(CausalContext.EMPTY) ? 1 : 0;
                }
            }
            if (entries.stream().anyMatch(JournalEntry.Replaced.class::isInstance)) {
                check(at);
            }
        }

        private void check(int at) {
            Start loaded = new Start(disks[at].copy());
            Map<String, StoreContent> stored = loaded.content();
            Map<String, StoreContent> captured =
                    StoreContent.of(net.core(at).registry.capture());
            if (stored.containsKey(PRESENCE)) {
                assertThat(stored.get(PRESENCE).writes()).as("seed %d", seed).isEmpty();
            }
            if (!net.core(at).registry.isPersistent(PRESENCE)) {
                stored.remove(PRESENCE); // an earlier tombstone, which is harmless
            }
            assertThat(loaded.reports).as("seed %d, member %d", seed, at).isEmpty();
            assertThat(stored).as("seed %d, member %d", seed, at).isEqualTo(captured);
        }

        /** Checks often, because a later state would cover up a change that the journal has missed. */
        void run(long millis) {
            for (long left = millis; left >= 0; left -= 500) {
                net.run(Math.min(left, 500));
                for (int at = 0; at < MEMBERS; at++) {
                    check(at);
                    net.step(at, (core, now, out) -> core.stores.proceed(now, out));
                }
            }
        }

        void isolate(int at) {
            IntStream.range(0, MEMBERS).forEach(other -> net.cut(at, other));
        }

        /** Adds origins, each with a write. */
        void restartInTurn(int times) {
            for (int i = 0; i < times; i++) {
                restart(i % MEMBERS, disks[i % MEMBERS]);
                net.linkAll();
                run(1000);
                net.write(i % MEMBERS, "k" + random.nextInt(8), "v" + i);
                run(2000);
            }
        }

        long floor(int at) {
            return StoreContent.of(net.core(at).registry.capture())
                    .get(STORE)
                    .context()
                    .forgotten()
                    .floor();
        }

        void actAtRandom() {
            int at = random.nextInt(MEMBERS);
            String value = random.nextBoolean() ? "v" : null;
            switch (random.nextInt(16)) {
                case 0 -> restart(at, random.nextInt(4) == 0 ? new MemoryDisk() : disks[at]);
                case 1 -> isolate(at);
                case 2, 3 -> net.linkAll();
                case 4 -> net.loss = random.nextBoolean() ? 0.3 : 0;
                case 5 -> starts[at].snapshot(net.core(at).registry.capture());
                case 6, 7 -> writeExpiring(at);
                case 8, 9 -> writeTyped(at, PRESENCE, "member " + at, presence(value));
                case 10, 11, 12 -> writeAndEmpty(at, "small " + random.nextInt(8));
                default -> random.ints(8, 0, 12).forEach(key -> net.write(at, "k" + key, value));
            }
        }

        private void writeAndEmpty(int at, String store) {
            net.write(at, store, "key", "v");
            run(random.nextInt(100));
            net.write(random.nextInt(MEMBERS), store, "key", null);
        }

        private static @Nullable Bytes presence(@Nullable String value) {
            return value == null ? null : new TypedValue(6, true, TypedValue.FOR_EVER, Bytes.utf8(value)).toBytes();
        }

        void writeExpiring(int at) {
            Bytes value = new TypedValue(TypedValue.EXPIRING_MAP, false, 3000, Bytes.utf8("v")).toBytes();
            writeTyped(at, EXPIRING, "k" + random.nextInt(4), random.nextBoolean() ? value : TypedValue.renewal(value));
        }

        private void writeTyped(int at, String store, String key, @Nullable Bytes value) {
            net.step(at, (core, now, out) -> core.write(store, Bytes.utf8(key), value, now, out));
        }
    }
}
