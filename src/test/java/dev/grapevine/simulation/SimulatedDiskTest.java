package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.simulation.network.FrameCarrier;
import dev.grapevine.simulation.network.SimulatedHost;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.log.DiskFile;
import dev.grapevine.transport.LinkLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import reactor.core.scheduler.Scheduler;

class SimulatedDiskTest {

    private static final int SECTOR = SimulatedDisk.SECTOR_BYTES;

    private final SimulationContext context =
            new SimulationContext(1, "run the test", LinkLimits.defaults(), FrameCarrier.BY_REFERENCE);
    private final SimulatedHost host = context.addHost();
    private final SimulatedDisk disk = new SimulatedDisk(context, host);
    private final List<String> ran = new ArrayList<>();

    @Test
    void aPowerCutLosesAnySubsetOfTheUnsyncedSectorsAndNoSyncedByte() throws IOException {
        Set<List<Byte>> subsets = new HashSet<>();
        Set<Integer> lengths = new HashSet<>();
        for (int cut = 0; cut < 500; cut++) {
            disk.wipe();
            syncedFile("log", 100).append(ByteBuffer.wrap(filled(3 * SECTOR - 100, 1)));
            disk.cutPower();

            byte[] content = disk.copy().get("log");
            lengths.add(content.length);
            assertThat(content).startsWith(filled(100, 1));
            if (content.length == 3 * SECTOR) {
                subsets.add(List.of(content[100], content[SECTOR], content[2 * SECTOR]));
                assertThat(Arrays.copyOfRange(content, SECTOR, 2 * SECTOR)).containsOnly(content[SECTOR]);
            }
        }
        assertThat(subsets).hasSize(8);
        assertThat(lengths).contains(100, 3 * SECTOR).hasSizeGreaterThan(50).allMatch(length -> length <= 3 * SECTOR);
    }

    @Test
    void aPowerCutLosesAnySubsetOfTheUnsyncedDirectoryChanges() throws IOException {
        Set<String> outcomes = new HashSet<>();
        for (int cut = 0; cut < 500; cut++) {
            disk.restore(Map.of("deleted", new byte[1], "old", new byte[1]));
            disk.device().create("created").sync();
            disk.device().delete("deleted");
            disk.device().rename("old", "renamed");
            disk.cutPower();

            assertThat(disk.device().list())
                    .filteredOn(Set.of("old", "renamed")::contains)
                    .hasSize(1);
            outcomes.add(disk.device().list().toString());
        }
        assertThat(outcomes).hasSize(8);
    }

    @Test
    void aCrashKeepsUnsyncedChangesAndReleasesTheLock() throws IOException {
        disk.device().lock();
        disk.device().create("log").append(ByteBuffer.wrap(filled(SECTOR, 1)));
        assertThatThrownBy(disk.device()::lock)
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("node-0:/");
        assertThatIllegalStateException().isThrownBy(disk::wipe).withMessageContaining("Crash or stop the member");

        host.process().kill();

        assertThat(disk.copy().get("log")).isEqualTo(filled(SECTOR, 1));
        assertThat(disk.wipe().device().list()).isEmpty();
    }

    @Test
    void theBytesOfAFailedSyncAreReadableUntilAPowerCutEvenIfALaterSyncSucceeds() throws IOException {
        DiskFile file = syncedFile("log", 1);
        file.append(ByteBuffer.wrap(filled(2, 2)));
        disk.failNextSync();
        assertThatIOException().isThrownBy(file::sync);
        file.append(ByteBuffer.wrap(filled(1, 3)));
        file.sync();
        assertThat(disk.copy().get("log")).containsExactly(1, 2, 2, 3);

        disk.cutPower();

        assertThat(disk.copy().get("log")).containsExactly(1, 0, 0, 3);
    }

    @Test
    void anAppendToAFullDiskWritesWhatFitsAndFails() throws IOException {
        syncedFile("other", 7);
        DiskFile file = disk.capacity(10).device().create("log");

        assertThatIOException()
                .isThrownBy(() -> file.append(ByteBuffer.allocate(5)))
                .withMessage("No space left on device");
        assertThat(file.size()).isEqualTo(3);
        disk.device().delete("other");
        file.append(ByteBuffer.allocate(7));
        assertThat(file.size()).isEqualTo(10);
    }

    @Test
    void aRestoredCopyIsUnaffectedByLaterDamage() throws IOException {
        syncedFile("log", 2);
        Map<String, byte[]> backup = disk.copy();

        assertThat(disk.flipBit("log", 9).copy().get("log")).containsExactly(1, 3);
        assertThat(disk.restore(backup).copy().get("log")).containsExactly(1, 1);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> disk.flipBit("log", 16))
                .withMessageContaining("2 bytes");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> disk.flipBit("gol", 0))
                .withMessageContaining("[log]");
    }

    private void delete(String name) {
        try {
            disk.device().delete(name);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void anInterruptionThatKillsTheProcessEndsTheTaskBetweenTwoCalls() throws IOException {
        disk.restore(Map.of("a", new byte[0], "b", new byte[0], "c", new byte[0], "d", new byte[0]));
        Scheduler.Worker worker = disk.device().newScheduler().createWorker();
        disk.interruptAfter(2, host.process()::kill);

        worker.schedule(() -> {
            try {
                List.of("a", "b", "c").forEach(this::delete);
                ran.add("the rest of the task");
            } finally {
                delete("d");
            }
        });
        worker.schedule(() -> ran.add("the next task"));
        advance(1000);

        assertThat(disk.device().list()).containsExactly("c", "d");
        assertThat(ran).isEmpty();
    }

    @Test
    void aWorkersTasksTakeTimeOneAfterAnotherAndWaitForTheEndOfAStall() {
        Scheduler.Worker worker =
                disk.latency(Duration.ofMillis(100)).device().newScheduler().createWorker();
        worker.schedule(() -> ran.add("delayed"), 10, TimeUnit.MILLISECONDS);
        worker.schedule(() -> ran.add("first"));
        worker.schedule(() -> ran.add("cancelled")).dispose();

        advance(49);
        assertThat(ran).isEmpty();
        advance(51);
        assertThat(ran).containsExactly("first");
        disk.stall(Duration.ofSeconds(5));
        advance(4999);
        assertThat(ran).containsExactly("first");
        advance(101);
        assertThat(ran).containsExactly("first", "delayed");
    }

    @Test
    void aClusterWithoutStorageHasNoDisks() {
        SimulatedCluster cluster = SimulatedCluster.builder().start();

        assertThatIllegalStateException().isThrownBy(() -> cluster.disk(0)).withMessageContaining("storage(...)");
    }

    private void advance(long millis) {
        context.scheduler().advanceBy(Duration.ofMillis(millis));
    }

    private DiskFile syncedFile(String name, int length) throws IOException {
        DiskFile file = disk.device().create(name);
        file.append(ByteBuffer.wrap(filled(length, 1)));
        file.sync();
        disk.device().syncDirectory();
        return file;
    }

    private static byte[] filled(int length, int value) {
        byte[] bytes = new byte[length];
        Arrays.fill(bytes, (byte) value);
        return bytes;
    }
}
