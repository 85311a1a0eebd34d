package dev.grapevine.storage.log;

import static dev.grapevine.storage.log.History.BATCHES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.PrunedOrigins;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JournalEntry;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.storage.StorageException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class StateDirectoryTest {

    private static final String UNFINISHED = "0000000009-00000000.snapshot.tmp";

    private final MemoryDisk disk = new MemoryDisk();
    private final Start writer = new Start(disk);
    private final History history = new History();

    /** Returns the calls since the last time, without salts and leading zeros. */
    private List<String> takeCalls() {
        List<String> calls = disk.calls.stream()
                .map(call -> call.replaceAll("0*([0-9]+)-[0-9a-f]{8}", "$1"))
                .toList();
        disk.calls.clear();
        return calls;
    }

    @Test
    void aStartSyncsWhatItHasReadBeforeItCreatesALogAndSyncsThatBeforeItNamesIt() {
        takeCalls();
        new Start(disk);
        assertThat(takeCalls())
                .containsSubsequence(
                        "sync 1.log",
                        "syncDirectory",
                        "create 2.log.tmp",
                        "sync 2.log.tmp",
                        "rename 2.log.tmp",
                        "syncDirectory");
    }

    @Test
    void aSnapshotIsSyncedBeforeItIsNamedAndTheFallbackIsDeletedOnlyForTheNextOne() {
        history.play(BATCHES, writer);
        writer.snapshot(history.state());
        assertThat(takeCalls())
                .endsWith("append 2.snapshot.tmp", "sync 2.snapshot.tmp", "rename 2.snapshot.tmp", "syncDirectory")
                .noneMatch(call -> call.startsWith("delete"));
        writer.snapshot(history.state());
        assertThat(takeCalls()).filteredOn(call -> call.startsWith("delete")).containsExactly("delete 1.log");
        writer.snapshot(history.state());
        assertThat(takeCalls())
                .filteredOn(call -> call.startsWith("delete"))
                .containsExactly("delete 2.snapshot", "delete 2.log");
        assertThat(writer.directory.diskBytes()).isEqualTo(disk.bytes());
    }

    @Test
    void aProcessThatEndsAtAnyCallOfASnapshotLosesNothingAndLeavesNoDamage() {
        history.play(BATCHES.subList(0, 3), writer);
        writer.snapshot(history.state());
        history.play(BATCHES.subList(3, 7), writer);
        takeCalls();
        disk.fails = call -> {
            MemoryDisk left = disk.copy();
            Start loaded = new Start(left);
            assertThat(loaded.content()).as("before %s", call).isEqualTo(history.content());
            assertThat(loaded.reports).as("before %s", call).isEmpty();
            assertThat(left.named(".tmp")).as("before %s", call).isEmpty();
            return false;
        };
        writer.snapshot(history.state());
        writer.directory.rebuild(history.state());
        assertThat(takeCalls()).contains("rename 3.snapshot.tmp", "delete 2.snapshot", "rename 4.log.tmp");
    }

    @Test
    void aProcessThatEndsAtAnyCallOfAStartLosesNothingOfTheUnsyncedTail() {
        history.play(BATCHES.subList(0, 3), writer);
        BATCHES.subList(3, 7).forEach(batch -> batch.accept(history));
        history.appendTo(writer);
        takeCalls();
        disk.fails = call -> {
            Start loaded = new Start(disk.copy());
            assertThat(loaded.content()).as("before %s", call).isEqualTo(history.content());
            assertThat(loaded.reports).as("before %s", call).isEmpty();
            return false;
        };
        new Start(disk);
        assertThat(takeCalls()).endsWith("rename 2.log.tmp", "syncDirectory");
    }

    @Test
    void startsWithEquallySeededRandomGeneratorsKeepTheirLogsApart() {
        MemoryDisk seeded = new MemoryDisk();
        history.play(BATCHES.subList(0, 1), new Start(seeded, Start.CLUSTER, Start.SELF, 1));
        history.play(BATCHES.subList(1, 7), new Start(seeded, Start.CLUSTER, Start.SELF, 1));
        Start loaded = new Start(seeded);
        assertThat(loaded.reports).isEmpty();
        assertThat(loaded.content()).isEqualTo(history.content());
    }

    @Test
    void aStartThatCannotWriteLoadsEverythingNamesTheFileAndRecoversWithASnapshot() {
        history.play(BATCHES, writer);
        MemoryDisk intact = disk.copy();
        new Start(intact);
        for (String failing : intact.calls) {
            MemoryDisk broken = disk.copy();
            broken.fails = failing::equals;
            Start started = new Start(broken);
            assertThat(started.content()).as(failing).isEqualTo(history.content());
            assertThat(started.directory.startFailure())
                    .hasMessageEndingWith("/data/" + failing.replaceAll("^[a-zA-Z]+ ?", "") + ": Input/output error");
            assertThat(broken.hex()).as(failing).isEqualTo(disk.hex());

            broken.fails = call -> false;
            started.directory.rebuild(started.stores);
            assertThat(started.directory.startFailure()).as(failing).isNull();
            started.directory.close(true);
            assertThat(broken.isReleased()).as(failing).isTrue();
            Start next = new Start(broken);
            assertThat(next.content()).as(failing).isEqualTo(history.content());
            assertThat(next.reports).as(failing).isEmpty();
        }
    }

    @Test
    void theTimeOfATombstoneIsKeptUntilItsStoreIsWrittenAgain() {
        history.play(BATCHES, writer);
        assertThat(new Start(disk.copy()).stores)
                .extracting(StoredState::store, StoredState::emptiedAt)
                .containsExactlyInAnyOrder(tuple("s", 0L), tuple("new", 0L), tuple("emptied", History.EMPTIED_AT));
        history.write("emptied", 1, "x", "again").appendTo(writer);
        assertThat(new Start(disk).stores).extracting(StoredState::emptiedAt).containsOnly(0L);
    }

    /** The golden directory has neither ranges nor pruned origins, which take thousands of starts. */
    @Test
    void aContextWithRangesAndPrunedOriginsHasTheDocumentedEncoding() {
        CausalContext context = new CausalContext(
                VersionVector.of(Map.of(History.member(1), 3L)),
                List.of(new DotRange(History.member(1), 5, 300)),
                new PrunedOrigins(
                        1L << 41, -2, List.of(new Origin(History.member(2).id(), 1L << 40))));
        StoredState tombstone = StoredState.tombstone("s", context, 9);
        writer.directory.append(List.of(new JournalEntry.Replaced(DotMap.NOTHING, tombstone)));

        byte[] log = disk.get(disk.named(".log").get(0));
        Block block = Block.ofRecords(log).get(0);
        assertThat(HexFormat.of().formatHex(log, block.from() + Block.HEADER, block.to()))
                .isEqualTo("""
                        03 00 0173 01
                        05 0000000000000000 09
                        01 00 0000000000000007 0000000000000001 01 03
                        01 00 05 ac02
                        808080808040 fffffffffffffffe
                        01 01 0000000000000007 0000000000000002 808080808020
                        """.replaceAll("\\s", ""));
        assertThat(new Start(disk).content()).isEqualTo(StoreContent.of(List.of(tombstone)));
    }

    /** Adds what a successful start would change: an unfinished snapshot to delete, and a damaged log to rename. */
    private MemoryDisk withPendingChanges() {
        history.play(BATCHES, writer);
        String log = disk.named(".log").get(0);
        return disk.copy().put(UNFINISHED, new byte[3]).flip(log, 8 * 200);
    }

    private static void assertIsRefused(MemoryDisk refused, String cluster, String message) {
        Map<String, String> before = refused.hex();
        assertThatThrownBy(() -> new Start(refused, cluster, Start.SELF, 1))
                .isInstanceOf(StorageException.class)
                .hasMessage(message);
        assertThat(refused.calls).isEmpty();
        assertThat(refused.hex()).isEqualTo(before);
        assertThat(refused.isReleased()).isTrue();
    }

    @Test
    void theDirectoryOfAnotherClusterIsRefusedWithNothingChanged() {
        assertIsRefused(
                withPendingChanges(),
                "billing",
                "Cannot load /data/" + disk.named(".log").get(0) + ": it belongs to cluster 'orders', not 'billing'."
                        + " Use another directory, or correct the cluster name");
    }

    @Test
    void oneFileOfANewerFormatIsRefusedWithNothingChanged() {
        MemoryDisk older = withPendingChanges();
        for (String name : List.of("0000000002-0badcafe.log", "0000000002-0badcafe.snapshot")) {
            assertIsRefused(
                    older.copy().put(name, Block.encode(name, 0, 0, new byte[] {1, 2, -1})),
                    Start.CLUSTER,
                    "Cannot load /data/" + name + ": it has format version 2, and this release reads only version 1."
                            + " Use the newer release that wrote it, or an empty directory");
        }
    }

    @Test
    void aValidFirstBlockThatIsNoHeaderIsRefusedWithNothingChanged() {
        String name = "0000000002-0badcafe.log";
        assertIsRefused(
                withPendingChanges().put(name, Block.encode(name, 0, 0, new byte[] {1, 1, 100})),
                Start.CLUSTER,
                "Cannot load /data/" + name + ": its header has an unknown format");
    }

    @Test
    void foreignFilesAreNeitherReadNorDeleted() {
        List<String> foreign = Arrays.asList("lost+found", "app.log", "1-0badcafe.log", "0000000001-0badcafe.log.gz");
        foreign.forEach(name -> disk.put(name, new byte[30]));
        Start second = new Start(disk);
        second.snapshot(List.of());
        second.snapshot(List.of());
        assertThat(second.reports).isEmpty();
        assertThat(disk.list()).containsAll(foreign);
    }

    @Test
    void aSnapshotIsDueAtTheSeventeenthLog() {
        for (int logs = 2; logs <= 16; logs++) {
            assertThat(new Start(disk).directory.isSnapshotDue()).isFalse();
        }
        Start last = new Start(disk);
        assertThat(last.directory.isSnapshotDue()).isTrue();
        last.snapshot(List.of());
        assertThat(last.directory.isSnapshotDue()).isFalse();
    }

    @Test
    void startsFromOneBackupWithTheClockSetBackTakeDistinctEpochsAboveTheStoredOne() {
        Origin behind = new Origin(Start.SELF.id(), 5);
        assertThat(LongStream.range(0, 20).map(seed -> new Start(disk.copy(), Start.CLUSTER, behind, seed)
                        .directory
                        .self()
                        .epoch()))
                .doesNotHaveDuplicates()
                .allMatch(epoch -> epoch > Start.SELF.epoch());
    }
}
