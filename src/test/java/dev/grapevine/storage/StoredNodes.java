package dev.grapevine.storage;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.Platform;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.SystemEnvironment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Flux;

/** Nodes on loopback with directories under a temporary root. They are stopped after each test. */
@Tag("real-time")
abstract class StoredNodes {

    static final String CLUSTER = "stored";

    /** About 170 of these fill a log up to its first snapshot. */
    static final String LARGE = "x".repeat(100_000);

    private final List<Grapevine> nodes = new ArrayList<>();

    @TempDir
    Path root;

    @AfterEach
    final void stopAll() {
        stop(nodes.toArray(Grapevine[]::new));
    }

    static void stop(Grapevine... nodes) {
        Flux.just(nodes).flatMap(Grapevine::stop).blockLast(PATIENCE);
    }

    static GrapevineBuilder inMemory(Grapevine... seeds) {
        return Grapevine.builder(CLUSTER)
                .bind("127.0.0.1:0")
                .seeds(Stream.of(seeds)
                        .map(seed -> seed.self().address().toString())
                        .toList());
    }

    final GrapevineBuilder stored(String directory, Grapevine... seeds) {
        return inMemory(seeds).storage(root.resolve(directory));
    }

    final Grapevine build(GrapevineBuilder builder) {
        Grapevine node = builder.build();
        nodes.add(node);
        return node;
    }

    final Grapevine start(GrapevineBuilder builder) {
        return build(builder).start().block(PATIENCE);
    }

    /** Binds without joining, so that the node has only what its directory holds. */
    final Grapevine load(GrapevineBuilder builder) {
        Grapevine node = build(builder);
        node.bind().block(PATIENCE);
        return node;
    }

    /**
     * The monotonic clock starts just after the real time. It sets the step of an epoch after a restore, which then
     * cannot wrap around between two runs of a test.
     */
    static Environment withClock(LongSupplier wallMillis) {
        long offset = (System.currentTimeMillis() + 1_000) * 1_000_000 - System.nanoTime();
        LongSupplier nanos = () -> System.nanoTime() + offset;
        Environment system = SystemEnvironment.create("grapevine-" + CLUSTER);
        return new Environment(
                system.delivery(), system.answers(), system.lifecycle(), nanos, wallMillis, system.random());
    }

    static Environment withClockShiftedBy(Duration shift) {
        return withClock(() -> System.currentTimeMillis() + shift.toMillis());
    }

    static ReplicatedMap<String, String> map(Grapevine node) {
        return node.map("map", Codecs.utf8());
    }

    static void put(Grapevine node, String... keys) {
        Flux.just(keys).concatMap(key -> map(node).put(key, "value of " + key)).blockLast(PATIENCE);
    }

    static Set<String> keys(Grapevine node) {
        return map(node).snapshot().keySet();
    }

    static void awaitKeys(Set<String> expected, Grapevine... nodes) {
        for (Grapevine node : nodes) {
            Flux.interval(Duration.ZERO, Duration.ofMillis(5))
                    .onBackpressureDrop()
                    .take(PATIENCE)
                    .any(tick -> keys(node).equals(expected))
                    .block();
            assertThat(keys(node)).isEqualTo(expected);
        }
    }

    static StorageStatus status(Grapevine node) {
        return node.currentStorage().orElseThrow();
    }

    final List<Path> files(String directory) {
        try (Stream<Path> files = Files.list(root.resolve(directory))) {
            return files.sorted().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The bytes of each file, for comparison. */
    final Map<Path, ByteBuffer> contents(String directory) throws IOException {
        Map<Path, ByteBuffer> contents = new TreeMap<>();
        for (Path file : files(directory)) {
            contents.put(file, ByteBuffer.wrap(Files.readAllBytes(file)));
        }
        return contents;
    }

    /** Overwrites large values in a map of their own until the directory has a snapshot that it did not have. */
    final void writeUntilSnapshot(Grapevine node, String directory) {
        List<Path> before = files(directory);
        Flux.range(0, 10_000)
                .takeWhile(i -> files(directory).stream()
                        .noneMatch(file -> file.toString().endsWith(".snapshot") && !before.contains(file)))
                .concatMap(i -> node.map("ballast", Codecs.utf8()).put("key " + i % 10, LARGE), 0)
                .blockLast(PATIENCE);
        assertThat(files(directory)).anyMatch(file -> file.toString().endsWith(".snapshot") && !before.contains(file));
    }

    /** Copies as {@code cp -r} does: it lists once, and skips the files that are gone when their turn comes. */
    final void copy(String from, String to) throws IOException {
        copy(files(from), to);
    }

    final void copy(List<Path> files, String to) throws IOException {
        Path target = Files.createDirectory(root.resolve(to));
        for (Path file : files) {
            try {
                if (Platform.isReadableWhileInUse(file)) {
                    Files.copy(file, target.resolve(file.getFileName()));
                }
            } catch (NoSuchFileException deletedMeanwhile) {
                // a snapshot has replaced it
            }
        }
    }
}
