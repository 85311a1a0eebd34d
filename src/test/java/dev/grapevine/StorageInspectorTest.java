package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.StateDirectory;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
@Tag("real-time")
class StorageInspectorTest {

    private final StringWriter output = new StringWriter();
    private Grapevine node;
    private Path directory;

    @TempDir
    Path root;

    @BeforeEach
    void startAndWrite() {
        directory = root.resolve("a");
        start();
        node.map("carts", Codecs.utf8()).put("ada", "tea").block(PATIENCE);
        node.map("carts", Codecs.utf8()).put("bob", "coffee").block(PATIENCE);
        node.set("größen", Codecs.utf8()).add("xl").block(PATIENCE);
    }

    private void start() {
        node = Grapevine.builder("shop")
                .bind("127.0.0.1:0")
                .storage(directory, SyncPolicy.ALWAYS)
                .build();
        node.start().then(node.ready()).block(PATIENCE);
    }

    @AfterEach
    void stop() {
        node.stop().block(PATIENCE);
    }

    private int inspect(Object... args) {
        PrintWriter out = new PrintWriter(output, true);
        return StorageInspector.run(Stream.of(args).map(Object::toString).toList(), out, out);
    }

    private Map<Path, ByteBuffer> contents() throws IOException {
        Map<Path, ByteBuffer> contents = new TreeMap<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(Platform::isReadableWhileInUse).toList()) {
                contents.put(file, ByteBuffer.wrap(Files.readAllBytes(file)));
            }
        }
        return contents;
    }

    private Path firstFile() throws IOException {
        return contents().keySet().iterator().next();
    }

    private static void damage(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
    }

    @Test
    void theCommandListsTheDirectoryOfARunningNodeWithoutAnyOtherJar() throws Exception {
        Path classes = Path.of(StateDirectory.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        Process command = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx64m",
                        "-cp",
                        classes.toString(),
                        StorageInspector.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .start();
        String printed = new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(command.waitFor()).as(printed).isZero();
        assertThat(printed.lines().map(line -> line.replaceAll(" +", " ")))
                .containsSubsequence("TYPE ENTRIES BYTES STORE", "map 2 15 carts", "set 1 4 größen")
                .anyMatch(line -> line.matches("internal .* grapevine.replicas"))
                .endsWith("intact");
        assertThat(printed).contains("cluster shop, ");
        node.map("carts", Codecs.utf8()).put("eve", "milk").block(PATIENCE);
    }

    @Test
    void aNameCannotForgeALineOrControlTheTerminal() {
        node.map("x\nintact\u001b[2J%n", Codecs.utf8()).put("k", "v").block(PATIENCE);

        assertThat(inspect(directory)).isZero();

        assertThat(output.toString()).contains("  x?intact?[2J%n");
    }

    @Test
    void damageExitsWithOneAndIsLeftAsItIs() throws IOException {
        stop();
        Path log = firstFile();
        damage(log);
        Files.createFile(directory.resolve("0000000009-00000000.snapshot.tmp"));
        Map<Path, ByteBuffer> before = contents();

        assertThat(inspect(directory)).isEqualTo(1);

        assertThat(output.toString())
                .contains(log + " is damaged at byte ")
                .endsWith("damaged" + System.lineSeparator());
        assertThat(contents()).isEqualTo(before);
    }

    @Test
    void aMissingLogExitsWithOne() throws IOException {
        stop();
        start();
        stop();
        Files.delete(firstFile());

        assertThat(inspect(directory)).isEqualTo(1);
        assertThat(output.toString()).contains("0000000001-*.log is missing");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void aDirectoryWhoseLogsWereAllDeletedExitsWithOne() throws IOException {
        stop();
        Path log = firstFile();
        Files.delete(log);

        assertThat(inspect(directory)).isEqualTo(1);
        assertThat(output.toString()).contains(log + " is missing");
    }

    @Test
    void aPathThatIsNoDirectoryIsExplained() throws IOException {
        assertThat(List.of(inspect(root.resolve("absent")), inspect(firstFile())))
                .containsOnly(2);
        assertThat(output.toString()).contains("absent: No such file or directory", ".log: Not a directory");
    }

    @Test
    void aTruncatedBackupExitsWithOne() throws IOException {
        directory = root.resolve("backup");
        node.backup(directory).block(PATIENCE);
        assertThat(inspect(directory)).isZero();

        byte[] bytes = Files.readAllBytes(firstFile());
        Files.write(firstFile(), Arrays.copyOf(bytes, bytes.length - 1));

        assertThat(inspect(directory)).isEqualTo(1);
    }

    @Test
    void damageToTheFallbackExitsWithOne() throws IOException {
        for (int i = 0; i < 16; i++) { // so many starts cause a snapshot
            stop();
            start();
        }
        Await.until("a snapshot is written", () -> Stream.of(directory.toFile().list())
                .anyMatch(name -> name.endsWith(".snapshot")));
        stop();
        assertThat(inspect(directory)).isZero();

        damage(firstFile());

        assertThat(inspect(directory)).isEqualTo(1);
        assertThat(output.toString()).contains(firstFile() + " is damaged at byte ");
    }

    @Test
    void aPathWithoutStoredFilesAndWrongArgumentsExitWithTwo() {
        assertThat(List.of(inspect(root), inspect(root.resolve("absent")), inspect(), inspect("--help")))
                .containsOnly(2);
        assertThat(output.toString()).contains("it has no logs or snapshots", "absent", "Usage: ");
        assertThat(root.resolve("absent")).doesNotExist();
    }
}
