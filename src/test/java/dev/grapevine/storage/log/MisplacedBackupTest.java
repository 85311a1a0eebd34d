package dev.grapevine.storage.log;

import static dev.grapevine.storage.log.History.BATCHES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.membership.Origin;
import dev.grapevine.storage.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MisplacedBackupTest {

    private static final String BACKUP = "0000000001-0000002a.snapshot";

    private final History history = new History();
    private final MemoryDisk disk = new MemoryDisk();

    @TempDir
    Path root;

    private byte[] backUp(String cluster, Origin writer) throws IOException {
        BackupDirectory.write(root.resolve("backup"), cluster, writer, history.state(), 42);
        return Files.readAllBytes(root.resolve("backup").resolve(BACKUP));
    }

    private void assertIsRefused(String cluster) {
        Map<String, String> before = disk.hex();
        assertThatThrownBy(() -> new Start(disk, cluster, Start.SELF, 1))
                .isInstanceOf(StorageException.class)
                .hasMessageContainingAll("/data/" + BACKUP, "empty the directory");
        assertThat(disk.hex()).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aBackupOfAnOlderMemberIsRefusedBesideOtherState(int snapshots) throws IOException {
        Start run = new Start(disk);
        history.play(BATCHES, run);
        for (int i = 0; i < snapshots; i++) {
            run.snapshot(history.state());
        }
        disk.put(BACKUP, backUp(Start.CLUSTER, History.member(1)));

        assertIsRefused(Start.CLUSTER);
        assertThat(new Start(disk.without(List.of(BACKUP))).content()).isEqualTo(history.content());
    }

    @Test
    void aRestoredBackupLoadsButIsRefusedIfItIsCopiedInAgainLater() throws IOException {
        byte[] backup = backUp(Start.CLUSTER, Start.SELF);
        disk.put(BACKUP, backup);
        history.play(BATCHES, new Start(disk));
        new Start(disk).snapshot(history.state());
        assertThat(disk.list()).contains(BACKUP);
        new Start(disk).snapshot(history.state());
        new Start(disk).snapshot(history.state()); // deletes the snapshot that continued the backup

        disk.put(BACKUP, backup);

        assertIsRefused(Start.CLUSTER);
    }

    @Test
    void aBackupThatWasRestoredOntoAFullDiskLoads() throws IOException {
        disk.put(BACKUP, backUp(Start.CLUSTER, Start.SELF));
        disk.fails = call -> call.startsWith("append");
        Start full = new Start(disk);
        disk.fails = call -> false;
        full.directory.rebuild(full.stores);

        assertThat(disk.list()).contains(BACKUP);
        assertThat(new Start(disk).reports).isEmpty();
    }

    @Test
    void twoBackupsAreRefused() throws IOException {
        BackupDirectory.write(root.resolve("other"), Start.CLUSTER, Start.SELF, history.state(), 43);
        String other = "0000000001-0000002b.snapshot";
        disk.put(other, Files.readAllBytes(root.resolve("other").resolve(other)));
        disk.put(BACKUP, backUp(Start.CLUSTER, History.member(1)));

        assertIsRefused(Start.CLUSTER);
    }

    @Test
    void aBackupIsRefusedBesideTheFilesOfAnEarlierRelease() throws IOException {
        String snapshot = "0000000018-b6a2d850.snapshot";
        try (InputStream in = getClass().getResourceAsStream("/dev/grapevine/storage/format-1/" + snapshot)) {
            disk.put(snapshot, in.readAllBytes());
        }
        disk.put(BACKUP, backUp("simulated", new Start(disk.copy(), "simulated", Start.SELF, 1).directory.self()));

        assertIsRefused("simulated");
    }
}
