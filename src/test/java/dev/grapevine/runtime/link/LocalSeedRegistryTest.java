package dev.grapevine.runtime.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Address;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class LocalSeedRegistryTest {

    private static final Address A = new Address("127.0.0.1", 1);
    private static final Address B = new Address("127.0.0.1", 12);

    @Test
    void anEntryAgesUntilItIsRenewed(@TempDir Path directory) throws IOException {
        LocalSeedRegistry registry = new LocalSeedRegistry(directory);
        registry.register("../orders", A).block();
        try (Stream<Path> files = Files.list(directory)) {
            Files.setLastModifiedTime(files.findFirst().orElseThrow(), FileTime.fromMillis(0));
        }

        assertThat(registry.register("../orders", B).block())
                .hasEntrySatisfying(A.toString(), age -> assertThat(age).isGreaterThan(Duration.ofDays(1)));
        registry.register("../orders", A).block();

        assertThat(registry.register("../orders", B).block())
                .hasEntrySatisfying(A.toString(), age -> assertThat(age).isLessThan(Duration.ofDays(1)));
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
