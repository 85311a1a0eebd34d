package dev.grapevine.runtime.storage;

import static dev.grapevine.runtime.storage.StoringCore.STORE;
import static dev.grapevine.storage.SyncPolicy.ALWAYS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.storage.log.MemoryDisk;
import dev.grapevine.storage.log.Start;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When snapshots are taken, and what that means for the disk use. */
@Tag("ci")
class SnapshotScheduleTest {

    private static final long MIB = 1 << 20;
    private static final int KEYS_PER_MIB = 8;
    private static final Bytes LARGE = Bytes.wrap(new byte[128 << 10]);

    private final StoringCore node = new StoringCore(ALWAYS);

    static MemoryDisk withLogs(int count) {
        MemoryDisk disk = new MemoryDisk();
        for (int i = 0; i < count; i++) {
            new Start(disk).directory.close(true);
        }
        return disk;
    }

    /** Writes the first keys, as many as hold this much in large values, and returns the peak of the disk use. */
    private long write(int mebibytes, @Nullable Bytes value) {
        long peak = 0;
        for (int i = 0; i < mebibytes * KEYS_PER_MIB; i++) {
            assertThat(node.write(STORE, "key " + i, value)).isCompleted();
            peak = Math.max(peak, node.disk.bytes());
        }
        return peak;
    }

    private int writesUntilSnapshot() {
        int before = node.snapshots.size();
        int writes = 0;
        for (; node.snapshots.size() == before && writes < 1000; writes++) {
            assertThat(node.write(STORE, "key 0", LARGE)).isCompleted();
        }
        return writes;
    }

    @Test
    void aSmallStateIsSnapshottedEverySixteenMebibytes() {
        assertThat(writesUntilSnapshot()).isEqualTo(16 * KEYS_PER_MIB);
        assertThat(writesUntilSnapshot()).isEqualTo(16 * KEYS_PER_MIB);
        assertThat(node.disk.named(".snapshot")).hasSize(2);
        assertThat(node.disk.named(".log")).hasSize(2);
        assertThat(node.status().diskBytes()).isEqualTo(node.disk.bytes()).isLessThan(17 * MIB);
    }

    @Test
    @Tag("full")
    void aLargeStateIsSnapshottedAfterAQuarterOfItsSizeAndTakesLessThanThreeTimesAsMuch() {
        write(80, LARGE);
        writesUntilSnapshot();
        assertThat(writesUntilSnapshot()).isEqualTo(20 * KEYS_PER_MIB);
        assertThat(write(45, LARGE)).isLessThan(3 * 80 * MIB);
    }

    @Test
    @Tag("full")
    void theDiskUseShrinksAfterAMassRemoval() {
        assertThat(write(64, LARGE)).isGreaterThan(100 * MIB);
        write(64, null);
        assertThat(node.disk.bytes()).isLessThan(32 * MIB);
        assertThat(node.isWritten()).isTrue();
    }

    @Test
    void writesCompleteWhileASnapshotHangsAndNoSecondOneBegins() {
        node.snapshotWorker.stall();
        write(33, LARGE);
        assertThat(node.disk.named(".log")).hasSize(2);
        assertThat(node.isWritten()).isTrue();

        node.snapshotWorker.resume();
        assertThat(node.snapshots).hasSize(2);
        assertThat(node.isWritten()).isTrue();
    }

    @Test
    void aFailedSnapshotIsReportedDeletedAndRetriedWhileWritesAreStored() {
        node.disk.fails = call -> call.startsWith("sync") && call.endsWith(".snapshot.tmp");
        write(17, LARGE);
        node.pass(2999);
        assertThat(node.status().failure()).matches("Cannot sync /data/.*\\.snapshot\\.tmp: Input/output error");
        assertThat(node.disk.named(".tmp")).isEmpty();
        assertThat(node.put("meanwhile")).isCompleted();
        assertThat(node.isWritten()).isTrue();

        node.disk.fails = call -> false;
        node.pass(1);
        assertThat(node.snapshots).containsExactly(3000L);
        assertThat(node.status().failure()).isNull();
    }

    @Test
    void aFailedLogIsRebuiltOnlyAfterTheSnapshotInProgress() {
        node.snapshotWorker.stall();
        write(16, LARGE);
        node.disk.fails = call -> true;
        assertThat(node.put("not in the log")).isCompletedExceptionally();
        node.disk.fails = call -> false;
        node.pass(60_000);
        assertThat(node.snapshots).isEmpty();

        node.snapshotWorker.resume();
        assertThat(node.snapshots).hasSize(2);
        assertThat(node.status().failure()).isNull();
        assertThat(node.isWritten()).isTrue();
    }

    @Test
    void aCloseCancelsASnapshotAndTheNextStartTakesIt() {
        node.snapshotWorker.stall();
        write(16, LARGE);
        node.snapshotWorker.runOne();
        assertThat(node.disk.named(".tmp")).hasSize(1);
        CompletableFuture<Void> closed = node.close();
        node.snapshotWorker.resume();
        assertThat(closed).isCompleted();
        assertThat(node.disk.list()).isEqualTo(node.disk.named(".log"));
        assertThat(node.disk.isReleased()).isTrue();

        StoringCore next = new StoringCore(ALWAYS, node.disk, false);
        assertThat(next.snapshots).hasSize(1);
        assertThat(next.isWritten()).isTrue();
        assertThat(new Start(next.disk).stores.get(0).state().entries().size()).isEqualTo(16 * KEYS_PER_MIB);
    }
}
