package dev.grapevine.storage;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.storage.InterceptedDisk.Operation;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;

/** A disk that fails while the node runs, and then recovers. */
@Tag("ci")
class FailingDiskTest extends StoredNodes {

    private InterceptedDisk disk;

    @BeforeEach
    void createDisk() {
        disk = new InterceptedDisk(root.resolve("a"));
    }

    @ParameterizedTest
    @CsvSource({"APPEND, No space left on device", "SYNC, Input/output error"})
    void underAlwaysWritesFailUntilTheDiskRecoversAndAreThenStored(Operation operation, String reason) {
        Grapevine node = start(inMemory().storage(disk, SyncPolicy.ALWAYS));
        Grapevine peer = start(inMemory(node));
        put(node, "before");
        awaitKeys(Set.of("before"), peer); // a peer that links later may receive this write after the next
        String log = files("a").get(0).toString();
        disk.fail(operation, "", reason);

        assertThatThrownBy(() -> put(node, "failed"))
                .isInstanceOf(StorageException.class)
                .hasMessageContainingAll(log, reason);
        assertThatThrownBy(() -> map(node).remove("before").block(PATIENCE)).isInstanceOf(StorageException.class);
        awaitFailure(node, reason);
        awaitKeys(Set.of("failed"), node, peer);

        recover(node);
        put(node, "after");
        assertRestores(node, "failed", "after");
    }

    @ParameterizedTest
    @CsvSource({"APPEND, No space left on device", "SYNC, Input/output error"})
    @Tag("full")
    void byDefaultWritesSucceedAndTheStatusReportsTheFailure(Operation operation, String reason) {
        Grapevine node = start(inMemory().storage(disk, SyncPolicy.EVERY_SECOND));
        disk.fail(operation, "", reason);
        put(node, "first");
        awaitFailure(node, reason);

        put(node, "second");
        // More than the queue holds: a failed disk must not block writers.
        Flux.range(0, 400).concatMap(i -> map(node).put("large", LARGE)).blockLast(PATIENCE);

        recover(node);
        assertRestores(node, "first", "second", "large");
    }

    @ParameterizedTest
    @EnumSource(names = {"CREATE", "APPEND", "SYNC", "RENAME"})
    @Tag("full")
    void aFailedSnapshotIsReportedAndRetriedAndLeavesNoPartialFile(Operation operation) {
        Grapevine node = start(inMemory().storage(disk, SyncPolicy.EVERY_SECOND));
        disk.fail(operation, ".snapshot", "No space left on device");
        Flux.range(0, 200).concatMap(i -> map(node).put("large", LARGE)).blockLast(PATIENCE);
        awaitFailure(node, ".snapshot");
        put(node, "meanwhile");

        recover(node);

        stop(node);
        assertThat(files("a"))
                .map(Path::toString)
                .anyMatch(name -> name.endsWith(".snapshot"))
                .noneMatch(name -> name.endsWith(".tmp"));
        assertRestores(node, "large", "meanwhile");
    }

    @Test
    void aNodeStopsWhileItsDiskIsFullAndKeepsWhatItHadStored() {
        Grapevine node = start(inMemory().storage(disk, SyncPolicy.ALWAYS));
        put(node, "before");
        disk.fail(Operation.APPEND, "", "No space left on device");
        assertThatThrownBy(() -> put(node, "failed")).isInstanceOf(StorageException.class);

        assertRestores(node, "before");
    }

    @Test
    void aNodeThatStopsBeforeItsNextRetryStoresTheWritesThatSucceededMeanwhile() {
        Grapevine node = start(inMemory().storage(disk, SyncPolicy.EVERY_SECOND));
        disk.fail(Operation.APPEND, "", "No space left on device");
        put(node, "first");
        awaitFailure(node, "No space left on device");
        put(node, "second");

        disk.repair();

        assertRestores(node, "first", "second");
    }

    private void awaitFailure(Grapevine node, String part) {
        Await.until("the status reports a failure", () -> status(node).failure() != null);
        assertThat(status(node).failure()).contains(root.resolve("a").toString(), part);
    }

    private void recover(Grapevine node) {
        disk.repair();
        Await.until("the failure is cleared", () -> status(node).failure() == null);
    }

    private void assertRestores(Grapevine node, String... expected) {
        stop(node);
        Grapevine restored = load(stored("a"));
        assertThat(keys(restored)).containsOnly(expected);
        assertThat(status(restored).damagedFiles()).isEmpty();
    }
}
