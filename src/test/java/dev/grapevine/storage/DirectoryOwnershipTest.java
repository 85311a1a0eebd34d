package dev.grapevine.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.storage.log.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Under {@code always}, a write completes only if the next start reads it, whatever happens to the directory. */
@DisabledOnOs(OS.WINDOWS)
@Tag("ci")
class DirectoryOwnershipTest extends StoredNodes {

    private Grapevine node;
    private Path log;

    @BeforeEach
    void startAndWrite() {
        node = start(inMemory().storage(root.resolve("a"), SyncPolicy.ALWAYS));
        put(node, "before");
        log = files("a").get(0);
    }

    @Test
    void aDirectoryThatIsReplacedWithACopyIsWrittenAgain() throws IOException {
        copy("a", "larger");
        Files.move(root.resolve("a"), root.resolve("old"));
        Files.createSymbolicLink(root.resolve("a"), root.resolve("larger"));

        assertFailsAndRecovers("replaced while in use");
    }

    @Test
    void aLogThatIsReplacedWithACopyIsWrittenAgain() throws IOException {
        Files.move(Files.copy(log, root.resolve("copy")), log, StandardCopyOption.REPLACE_EXISTING);

        assertFailsAndRecovers("replaced while in use");
    }

    @Test
    void aLogThatIsOverwrittenInPlaceIsWrittenAgain() throws IOException {
        Files.write(log, Arrays.copyOf(Files.readAllBytes(log), 100));

        assertFailsAndRecovers("overwritten while in use");
    }

    @Test
    void aDeletedLockFileIsLockedAgain() throws IOException {
        Files.delete(root.resolve("a/grapevine.lock"));

        assertFailsAndRecovers("grapevine.lock");
    }

    @Test
    void aDirectoryThatIsMovedBehindALinkStaysInUse() throws IOException {
        Files.move(root.resolve("a"), root.resolve("moved"));
        Files.createSymbolicLink(root.resolve("a"), root.resolve("moved"));

        put(node, "after");

        assertThatThrownBy(new FileDisk(root.resolve("moved"))::lock).hasMessageContaining("another node");
        stop(node);
        assertThat(keys(load(stored("a")))).containsOnly("before", "after");
    }

    @Test
    void theWritesOfAnotherNodeInTheDirectoryAreNeverOverwritten() throws IOException {
        copy("a", "b");
        Grapevine other = start(stored("b"));
        put(other, "other");
        stop(other);
        Path foreign = files("b").get(1);
        Files.copy(foreign, root.resolve("a").resolve(foreign.getFileName()));
        List<Path> before = files("a");

        assertThatThrownBy(() -> put(node, "failed"))
                .isInstanceOf(StorageException.class)
                .hasMessageContainingAll("another node", foreign.getFileName().toString());

        stop(node);
        assertThat(files("a")).isEqualTo(before);
        assertThat(keys(load(stored("a")))).containsOnly("before", "other");
    }

    private void assertFailsAndRecovers(String reason) {
        assertThatThrownBy(() -> put(node, "failed"))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining(reason);
        Await.until("the storage has recovered", () -> status(node).failure() == null);
        put(node, "after");
        stop(node);

        Grapevine next = load(stored("a"));
        assertThat(keys(next)).containsOnly("before", "failed", "after");
        assertThat(status(next).damagedFiles()).isEmpty();
    }
}
