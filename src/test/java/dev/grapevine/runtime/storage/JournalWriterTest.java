package dev.grapevine.runtime.storage;

import static dev.grapevine.runtime.storage.StoringCore.STORE;
import static dev.grapevine.storage.SyncPolicy.ALWAYS;
import static dev.grapevine.storage.SyncPolicy.EVERY_SECOND;
import static dev.grapevine.storage.SyncPolicy.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.SyncPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class JournalWriterTest {

    /** Eight of these are just over a MiB. */
    private static final Bytes LARGE = Bytes.wrap(new byte[128 << 10]);

    private static void putEvery100Millis(StoringCore node, int count) {
        for (int i = 0; i < count; i++) {
            assertThat(node.put("key " + i)).isCompleted();
            node.pass(100);
        }
    }

    private static List<CompletableFuture<Void>> overwrite(StoringCore node, int mebibytes) {
        return IntStream.range(0, 8 * mebibytes)
                .mapToObj(i -> node.write(STORE, "large", LARGE))
                .toList();
    }

    private static void assertFailed(CompletableFuture<Void> write, String reason) {
        assertThat(write).isCompletedExceptionally();
        assertThatThrownBy(write::join)
                .cause()
                .isInstanceOf(StorageException.class)
                .hasMessage("The write was applied, but is not on disk. " + reason);
    }

    private static void assertReleased(StoringCore node) {
        assertThat(node.disk.isReleased()).isTrue();
        assertThat(node.areThreadsDisposed).isTrue();
    }

    @Test
    void everySecondSyncsOncePerSecondWhileSomethingIsUnsynced() {
        StoringCore node = new StoringCore(EVERY_SECOND);
        putEvery100Millis(node, 25);
        node.pass(7500);
        assertThat(node.syncs).containsExactly(1000L, 2000L, 3000L);
        putEvery100Millis(node, 1);
        node.pass(60_000);
        assertThat(node.syncs).containsExactly(1000L, 2000L, 3000L, 10_010L);
        assertThat(node.confirmed).isEmpty();
    }

    @Test
    void neverSyncsOnlyAtTheClose() {
        StoringCore node = new StoringCore(NEVER);
        putEvery100Millis(node, 25);
        node.pass(57_500);
        assertThat(node.close()).isCompleted();
        assertThat(node.syncs).containsExactly(60_000L);
    }

    @ParameterizedTest
    @EnumSource(names = {"CONFIRMED", "EVERY_SECOND", "NEVER"})
    void theWritesOfTenMillisecondsShareOneAppend(SyncPolicy policy) {
        StoringCore node = new StoringCore(policy);
        for (int i = 0; i < 10; i++) {
            assertThat(node.put("key " + i)).isCompleted();
            assertThat(node.disk.calls).isEmpty();
            node.pass(1);
        }
        assertThat(node.disk.calls).singleElement().asString().startsWith("append ");
        assertThat(node.isWritten()).isTrue();
    }

    @Test
    void alwaysCompletesWritesAfterTheirSyncAndThoseThatQueueMeanwhileShareTheNext() {
        StoringCore node = new StoringCore(ALWAYS);
        node.logWorker.stall();
        CompletableFuture<Void> first = node.put("first");
        List<CompletableFuture<Void>> later =
                IntStream.range(0, 100).mapToObj(i -> node.put("key " + i)).toList();
        node.pass(5000);
        assertThat(first).isNotDone();
        assertThat(node.confirmed).isEmpty();

        node.logWorker.runOne();
        assertThat(first).isCompleted();
        assertThat(later).noneMatch(CompletableFuture::isDone);

        node.logWorker.runOne();
        assertThat(later).allSatisfy(write -> assertThat(write).isCompleted());
        assertThat(node.syncs).hasSize(2);
        assertThat(node.confirmed).containsExactly(1L, 101L);
        assertThat(node.isWritten()).isTrue();
    }

    @Test
    void underAlwaysARemovalThatChangesNothingWaitsForTheOneThatDid() {
        StoringCore node = new StoringCore(ALWAYS);
        assertThat(node.put("key")).isCompleted();
        node.logWorker.stall();
        CompletableFuture<Void> first = node.write(STORE, "key", null);
        CompletableFuture<Void> second = node.write(STORE, "key", null);
        assertThat(second).isNotDone();
        node.logWorker.resume();
        assertThat(CompletableFuture.allOf(first, second)).isCompleted();
    }

    @Test
    void presenceNeitherWaitsNorReachesTheDisk() {
        StoringCore node = new StoringCore(ALWAYS);
        node.logWorker.stall();
        assertThat(node.put("key")).isNotDone();
        Bytes present = new TypedValue(6, true, TypedValue.FOR_EVER, Bytes.utf8("online")).toBytes();
        assertThat(node.write(TypedValue.store("users"), "ann", present)).isCompleted();
        assertThat(node.write(TypedValue.store("users"), "ann", null)).isCompleted();
        node.logWorker.resume();
        assertThat(node.confirmed).containsExactly(1L);
    }

    @ParameterizedTest
    @EnumSource(names = {"CONFIRMED", "EVERY_SECOND", "NEVER"})
    void writersWaitWhileSixteenMebibytesAreQueued(SyncPolicy policy) {
        StoringCore node = new StoringCore(policy);
        node.logWorker.stall();
        List<CompletableFuture<Void>> writes = overwrite(node, 17);
        node.pass(5000);
        assertThat(writes.subList(0, 127)).allMatch(CompletableFuture::isDone);
        assertThat(writes.subList(127, writes.size())).noneMatch(CompletableFuture::isDone);
        assertThat(node.status().queuedBytes()).isBetween(17L << 20, 18L << 20);

        node.logWorker.resume();
        node.pass(10);
        assertThat(writes).allSatisfy(write -> assertThat(write).isCompleted());
        assertThat(node.status().queuedBytes()).isZero();
        assertThat(node.isWritten()).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void aQueueOfSixtyFourMebibytesIsReplacedByASnapshot(SyncPolicy policy) {
        StoringCore node = new StoringCore(policy);
        node.logWorker.stall();
        List<CompletableFuture<Void>> writes = new ArrayList<>(List.of(node.put("in flight")));
        node.pass(10);
        writes.addAll(overwrite(node, 65));
        writes.add(node.put("after the overflow"));
        node.pass(1000);
        assertThat(node.status().queuedBytes()).isLessThan(1000);

        node.logWorker.runOne();
        assertThat(writes.get(writes.size() - 1)).isNotDone();
        node.logWorker.resume();
        assertThat(writes).allSatisfy(write -> assertThat(write).isCompleted());
        assertThat(node.snapshots).hasSize(1);
        assertThat(node.disk.bytes()).isLessThan(2L * LARGE.length());
        assertThat(node.status().failure()).isNull();
        assertThat(node.isWritten()).isTrue();
    }

    @Test
    void underAlwaysAFailedSyncFailsWritesUntilASnapshotHasReplacedTheLog() {
        StoringCore node = new StoringCore(ALWAYS);
        String log = node.disk.named(".log").get(0);
        String reason = "Cannot sync /data/" + log + ": Input/output error";
        node.disk.fails = ("sync " + log)::equals;
        assertFailed(node.put("first"), reason);
        node.disk.calls.clear();
        node.pass(999);
        assertFailed(node.put("second"), reason);
        assertThat(node.status().failure()).isEqualTo(reason);
        assertThat(node.confirmed).isEmpty();

        node.pass(1);
        assertThat(node.status().failure()).isNull();
        assertThat(node.confirmed).containsExactly(2L);
        assertThat(node.put("third")).isCompleted();
        assertThat(node.disk.calls).noneMatch(call -> call.endsWith(log));
        assertThat(node.isWritten()).isTrue();
    }

    @Test
    void retriesBackOffToThirtySecondsAndStartAfreshAfterARecovery() {
        StoringCore node = new StoringCore(NEVER);
        List<Long> attempts = new ArrayList<>();
        node.disk.fails = call -> {
            if (call.startsWith("create")) {
                attempts.add(node.millis() / 1000);
            }
            return call.startsWith("append") && node.millis() / 1000 % 200 < 100;
        };
        putEvery100Millis(node, 1000);
        assertThat(attempts).containsExactly(1L, 3L, 7L, 15L, 31L, 61L, 91L);
        assertThat(node.disk.list()).hasSize(1);
        assertThat(node.status().queuedBytes()).isZero();

        node.pass(100_000);
        assertThat(node.snapshots).containsExactly(121_010L);
        assertThat(node.isWritten()).isTrue();
        attempts.clear();
        putEvery100Millis(node, 50);
        assertThat(attempts).containsExactly(201L, 203L);
    }

    @Test
    void aFailureReleasesTheWritersThatWaitForCapacity() {
        StoringCore node = new StoringCore(EVERY_SECOND);
        node.logWorker.stall();
        List<CompletableFuture<Void>> writes = overwrite(node, 17);
        node.pass(10);
        node.disk.fails = call -> true;
        node.logWorker.resume();
        assertThat(writes).allSatisfy(write -> assertThat(write).isCompleted());
        assertThat(node.status().failure()).startsWith("Cannot write /data/0000000001-");
    }

    @Test
    void whicheverCallFailsOnceEverythingIsStoredSoonAfterAndNothingIsLeftOpen() {
        int calls = failingOnce(-1).disk.calls.size();
        assertThat(calls).isGreaterThan(15);
        for (int failing = 1; failing <= calls; failing++) {
            StoringCore node = failingOnce(failing);
            String as = "failed call " + failing + ": " + node.disk.calls.get(failing - 1);
            assertThat(node.status().failure()).as(as).isNull();
            assertThat(node.isWritten()).as(as).isTrue();
            assertThat(node.disk.named(".tmp")).as(as).isEmpty();
            assertThat(node.status().diskBytes()).as(as).isEqualTo(node.disk.bytes());
            assertThat(node.close()).as(as).isCompleted();
            assertReleased(node);
        }
    }

    /** Writes before and after the snapshot that the seventeenth log causes. */
    private static StoringCore failingOnce(int failing) {
        StoringCore node = new StoringCore(EVERY_SECOND, SnapshotScheduleTest.withLogs(16), true);
        node.disk.fails = call -> node.disk.calls.size() == failing;
        node.logWorker.resume();
        putEvery100Millis(node, 3);
        node.pass(5000);
        return node;
    }

    @ParameterizedTest
    @EnumSource
    void aCloseStoresTheQueueAndReleasesTheDirectory(SyncPolicy policy) {
        StoringCore node = new StoringCore(policy);
        node.logWorker.stall();
        CompletableFuture<Void> first = node.put("first");
        node.pass(10);
        CompletableFuture<Void> second = node.put("second");
        CompletableFuture<Void> closed = node.close();
        assertThat(closed).isNotDone();

        node.logWorker.resume();
        assertThat(CompletableFuture.allOf(first, second, closed)).isCompleted();
        assertThat(node.disk.calls.get(node.disk.calls.size() - 2)).startsWith("sync ");
        assertThat(node.isWritten()).isTrue();
        assertReleased(node);
    }

    @Test
    void aCloseRetriesAFailedDiskAtOnceAndOnlyOnce() {
        for (boolean recovers : List.of(true, false)) {
            StoringCore node = new StoringCore(NEVER);
            node.disk.fails = call -> true;
            putEvery100Millis(node, 1);
            node.disk.fails = call -> !recovers;
            assertThat(node.close()).isCompleted();
            assertThat(node.isWritten()).isEqualTo(recovers);
            assertReleased(node);
            node.disk.calls.clear();
            node.pass(60_000);
            assertThat(node.disk.calls).isEmpty();
        }
    }

    @Test
    void aCloseGivesUpOnAHungDiskAfterTenSecondsAndKeepsTheLockUntilItsCallReturns() {
        StoringCore node = new StoringCore(ALWAYS);
        node.logWorker.stall();
        CompletableFuture<Void> write = node.put("key");
        CompletableFuture<Void> closed = node.close();
        node.pass(9999);
        assertThat(closed).isNotDone();
        node.pass(1);
        assertThat(closed).isCompleted();
        assertFailed(write, "The disk of /data/ did not respond within 10 s");
        assertThat(node.disk.isReleased()).isFalse();

        node.logWorker.resume();
        assertReleased(node);
    }
}
