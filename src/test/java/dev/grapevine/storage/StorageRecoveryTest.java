package dev.grapevine.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.Platform;
import dev.grapevine.codec.Codecs;
import dev.grapevine.runtime.Environment;
import dev.grapevine.storage.log.Disk;
import dev.grapevine.storage.log.FileDisk;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class StorageRecoveryTest extends StoredNodes {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    @Test
    void aDirectoryThatWasDeletedUnderARunningNodeIsWrittenAgain() throws IOException {
        Platform.assumeUnixFiles();
        Grapevine node = start(inMemory().storage(root.resolve("a"), SyncPolicy.ALWAYS));
        put(node, "kept");
        try (Stream<Path> files = Files.list(root.resolve("a"))) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.delete(root.resolve("a"));

        stop(node);

        assertThat(keys(load(stored("a")))).containsExactly("kept");
    }

    @Test
    void aStateThatExceedsTheHeapFailsTheStartAndReleasesTheDirectory() {
        Disk files = new FileDisk(root.resolve("a"));
        Disk exhausting = (Disk) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("list")) {
                        throw new OutOfMemoryError("on purpose");
                    }
                    return method.invoke(files, arguments);
                });
        Grapevine node = build(inMemory().storage(exhausting, SyncPolicy.EVERY_SECOND));

        assertThatThrownBy(() -> node.start().block(LIMIT))
                .isInstanceOf(StorageException.class)
                .hasMessageContainingAll(root.resolve("a").toString(), "does not fit in the heap");
        assertThat(keys(load(stored("a")))).isEmpty();
    }

    @Test
    void aCoreThatFailsToRestoreIsNeverSnapshotted() {
        Grapevine first = start(stored("a"));
        put(first, "kept");
        first.set("set", Codecs.utf8()).add("element").block(LIMIT);
        stop(first);

        for (int i = 0; i < 20; i++) { // enough logs to make a snapshot due
            Grapevine failing = build(stored("a").environment(failingToOpenTypedStores()));
            assertThatThrownBy(() -> failing.start().block(LIMIT)).isInstanceOf(IllegalStateException.class);
            stop(failing);
        }

        Grapevine healthy = load(stored("a"));
        assertThat(keys(healthy)).containsExactly("kept");
        assertThat(healthy.set("set", Codecs.utf8()).contains("element")).isTrue();
    }

    /** A typed store draws its grace period from a range when it is opened. */
    private static Environment failingToOpenTypedStores() {
        Environment system = withClockShiftedBy(Duration.ZERO);
        RandomGenerator failing = new RandomGenerator() {
            @Override
            public long nextLong() {
                return system.random().nextLong();
            }

            @Override
            public long nextLong(long origin, long bound) {
                if (origin == 30_000) {
                    throw new OutOfMemoryError("on purpose");
                }
                return system.random().nextLong(origin, bound);
            }
        };
        return new Environment(
                system.delivery(), system.answers(), system.lifecycle(), system.nanos(), system.wallMillis(), failing);
    }
}
