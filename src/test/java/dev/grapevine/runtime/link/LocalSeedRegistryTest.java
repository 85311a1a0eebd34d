package dev.grapevine.runtime.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.membership.Address;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
@Tag("real-time")
class LocalSeedRegistryTest {

    private static final Address A = new Address("127.0.0.1", 1);
    private static final Address B = new Address("127.0.0.1", 12);

    @Test
    void anEntryAgesUntilItIsRenewed(@TempDir Path directory) throws IOException {
        LocalSeedRegistry registry = new LocalSeedRegistry(directory);
        registry.register("../orders", A).block();
        Instant started = ProcessHandle.current().info().startInstant().orElseThrow();
        Files.setLastModifiedTime(onlyFile(directory), FileTime.from(started.minusSeconds(30)));

        assertThat(registry.register("../orders", B).block())
                .hasEntrySatisfying(A.toString(), age -> assertThat(age).isGreaterThan(Duration.ofSeconds(25)));
        registry.register("../orders", A).block();

        assertThat(registry.register("../orders", B).block())
                .hasEntrySatisfying(A.toString(), age -> assertThat(age).isLessThan(Duration.ofSeconds(25)));
    }

    @Test
    void anEntryIsDroppedIfItsPidBelongsToALaterProcess(@TempDir Path directory) throws IOException {
        LocalSeedRegistry registry = new LocalSeedRegistry(directory);
        registry.register("orders", A).block();
        Files.setLastModifiedTime(onlyFile(directory), FileTime.fromMillis(0));

        assertThat(registry.register("orders", B).block()).containsOnlyKeys(B.toString());
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theEntryOfAZombieIsDropped(@TempDir Path directory) throws IOException {
        LocalSeedRegistry registry = new LocalSeedRegistry(directory);
        registry.register("orders", A).block();
        Process parent = new ProcessBuilder("sh", "-c", "sleep 600 & echo $!; exec cat").start();
        try (BufferedReader output = parent.inputReader(StandardCharsets.UTF_8)) {
            ProcessHandle child =
                    ProcessHandle.of(Long.parseLong(output.readLine())).orElseThrow();
            Await.until("the shell, which would reap its child, is replaced", () -> parent.info()
                    .commandLine()
                    .filter(line -> !line.contains("sleep"))
                    .isPresent());
            child.destroyForcibly();
            Path own = onlyFile(directory);
            Files.move(own, Path.of(own.toString().replaceFirst("\\d+$", Long.toString(child.pid()))));

            Await.until(
                    "the entry is dropped",
                    () -> !registry.register("orders", B).block().containsKey(A.toString()));
        } finally {
            parent.destroyForcibly();
        }
    }

    private static Path onlyFile(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.findFirst().orElseThrow();
        }
    }

    @Test
    void aRemovalDeletesOnlyItsEntryAndOtherFilesAreIgnored(@TempDir Path directory) throws IOException {
        LocalSeedRegistry registry = new LocalSeedRegistry(directory);
        Path foreign = Files.createFile(directory.resolve("notes_1_2"));
        registry.register("orders", A).block();
        registry.register("orders", B).block();

        registry.remove("orders", A).block();

        assertThat(registry.register("orders", new Address("127.0.0.1", 3)).block())
                .containsOnlyKeys("127.0.0.1:12", "127.0.0.1:3");
        assertThat(foreign).exists();
    }
}
