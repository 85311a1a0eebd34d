package dev.grapevine.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.storage.InterceptedDisk.Operation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Directories that a node must refuse, and files that it must leave alone. */
@Tag("ci")
class DirectoryTest extends StoredNodes {

    @Test
    void aSecondNodeIsRefusedUntilTheFirstStops() {
        Grapevine first = start(stored("a"));
        put(first, "before");
        List<Path> files = files("a");

        assertRefused(stored("a"), root.resolve("a/grapevine.lock").toString(), "another node");
        assertRefused(stored("a/../a"), "grapevine.lock", "another node");

        assertThat(files("a")).isEqualTo(files);
        put(first, "after");
        stop(first);
        assertThat(keys(load(stored("a")))).containsOnly("before", "after");
    }

    @Test
    void theDirectoryOfAnotherClusterIsRefusedAndLeftUnchanged() throws IOException {
        writeAndStop();
        Map<Path, ByteBuffer> before = contents("a");

        assertRefused(
                Grapevine.builder("other").bind("127.0.0.1:0").storage(root.resolve("a")),
                files("a").get(0).toString(),
                CLUSTER,
                "other");

        assertThat(contents("a")).isEqualTo(before);
        assertThat(keys(load(stored("a")))).containsOnly("key");
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "file/below"})
    void aFileInPlaceOfTheDirectoryIsRefusedAndLeftUnchanged(String path) throws IOException {
        Path file = Files.writeString(root.resolve("file"), "notes");

        assertRefused(stored(path), file.toString(), "Not a directory");

        assertThat(file).hasContent("notes");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void aLinkToAnAbsentDirectoryIsRefused() throws IOException {
        Path link = Files.createSymbolicLink(root.resolve("link"), root.resolve("unmounted"));

        assertRefused(stored("link"), link.toString(), "symbolic link does not exist");
    }

    @Test
    void anUnreadableDiskIsRefusedAndUsableOnceRepaired() throws IOException {
        writeAndStop();
        Map<Path, ByteBuffer> before = contents("a");
        InterceptedDisk disk = new InterceptedDisk(root.resolve("a"));
        disk.fail(Operation.READ, "", "Input/output error");

        assertRefused(
                inMemory().storage(disk, SyncPolicy.EVERY_SECOND),
                root.resolve("a").toString(),
                ".log",
                "Input/output error");

        assertThat(contents("a")).containsAllEntriesOf(before);
        Grapevine repaired = load(stored("a"));
        assertThat(keys(repaired)).containsOnly("key");
        assertThat(status(repaired).damagedFiles()).isEmpty();
    }

    @Test
    void aNodeWhosePortIsTakenReleasesTheDirectory() {
        writeAndStop();
        String taken = start(inMemory()).self().address().toString();

        assertThatThrownBy(() -> load(stored("a").bind(taken))).hasMessageContaining(taken);

        assertThat(keys(load(stored("a")))).containsOnly("key");
    }

    @Test
    void foreignFilesSurviveStartsAndSnapshots() throws IOException {
        Path lostAndFound = Files.createDirectories(root.resolve("a/lost+found"));
        List<String> names = List.of(
                "lost+found/#12",
                "app.log",
                "0000000001.log",
                "old.snapshot",
                "upload.tmp",
                "notes.damaged",
                "0000000001-0000abcd.log.gz",
                ".nfs0001");
        for (String name : names) {
            Files.writeString(lostAndFound.resolveSibling(name), name);
        }
        Grapevine first = start(stored("a"));
        put(first, "key");
        for (int i = 0; i < 3; i++) {
            writeUntilSnapshot(first, "a");
        }
        stop(first);

        Grapevine second = load(stored("a"));

        assertThat(keys(second)).containsOnly("key");
        assertThat(status(second).damagedFiles()).isEmpty();
        assertThat(names).allSatisfy(name -> assertThat(lostAndFound.resolveSibling(name))
                .hasContent(name));
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void onlyTheOwnerCanReadTheDirectoryAndItsFiles() throws IOException {
        Grapevine node = start(stored("new/a"));
        writeUntilSnapshot(node, "new/a");
        stop(node);

        assertThat(permissions(root.resolve("new/a"))).isEqualTo("rwx------");
        assertThat(files("new/a")).hasSizeGreaterThanOrEqualTo(3).allSatisfy(file -> assertThat(permissions(file))
                .isEqualTo("rw-------"));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theGroupOfASetgidVolumeCanUseAllFilesIncludingTheEarlierOnes() throws IOException {
        writeAndStop();
        Files.setAttribute(root, "unix:mode", 02770);
        Files.setAttribute(root.resolve("a"), "unix:mode", 02770);

        stop(start(stored("a")), start(stored("new/b")));

        for (String directory : List.of("a", "new/b")) {
            assertThat((int) Files.getAttribute(root.resolve(directory), "unix:mode") & 07777)
                    .isEqualTo(02770);
            assertThat(files(directory)).hasSizeGreaterThanOrEqualTo(4).allSatisfy(file -> assertThat(permissions(file))
                    .isEqualTo(file.endsWith("grapevine.id") ? "rw-r-----" : "rw-rw----"));
        }
    }

    private static String permissions(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    private void writeAndStop() {
        Grapevine node = start(stored("a"));
        put(node, "key");
        stop(node);
    }

    private void assertRefused(GrapevineBuilder builder, String... messageParts) {
        assertThatThrownBy(() -> start(builder))
                .isInstanceOf(StorageException.class)
                .hasMessageContainingAll(messageParts);
    }
}
