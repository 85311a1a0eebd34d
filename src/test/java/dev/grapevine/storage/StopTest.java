package dev.grapevine.storage;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.InterceptedDisk.Operation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/** What {@code stop()} stores and releases. */
@Tag("ci")
class StopTest extends StoredNodes {

    @ParameterizedTest
    @EnumSource
    void everyWriteThatCompletesDuringAStopIsStoredAndNoneHangs(SyncPolicy sync) {
        Grapevine node = start(inMemory().storage(root.resolve("a"), sync));
        ReplicatedMap<String, String> map = map(node);
        Set<String> completed = ConcurrentHashMap.newKeySet();
        CompletableFuture<Void> writers = Flux.range(0, 32)
                .flatMap(writer -> Flux.range(0, Integer.MAX_VALUE)
                        .map(i -> writer + "/" + i)
                        .concatMap(key -> map.put(key, "value").doOnSuccess(done -> completed.add(key)))
                        .onErrorComplete(IllegalStateException.class)
                        .subscribeOn(Schedulers.boundedElastic()))
                .then()
                .toFuture();
        Await.until("writes complete", () -> completed.size() > 1_000);

        stop(node);

        assertThat(writers).succeedsWithin(PATIENCE);
        completed.removeAll(keys(load(stored("a"))));
        assertThat(completed).as("completed writes that are not stored").isEmpty();
    }

    @Test
    void writesBeforeTheBindAreAppliedOnTopOfTheStoredState() {
        Grapevine first = start(stored("a"));
        put(first, "kept", "removed", "replaced");
        stop(first);

        Grapevine second = build(stored("a"));
        map(second).remove("removed").then(map(second).put("replaced", "new")).block(PATIENCE);
        second.start().block(PATIENCE);
        stop(second);

        Grapevine third = load(stored("a"));
        assertThat(keys(third)).containsOnly("kept", "replaced");
        assertThat(map(third).siblings("replaced")).containsExactly("new");
    }

    @Test
    void aStopDuringTheLoadEndsTheStartAndReleasesTheDirectory() {
        Grapevine first = start(stored("a"));
        put(first, "key");
        stop(first);
        InterceptedDisk disk = new InterceptedDisk(root.resolve("a"));
        Grapevine loading = build(inMemory().storage(disk, SyncPolicy.EVERY_SECOND));
        CompletableFuture<Grapevine> started;
        CompletableFuture<Void> stopped;
        try (InterceptedDisk.Stall stall = disk.stall(Operation.READ, "")) {
            started = loading.start().toFuture();
            stall.awaitReached();
            stopped = loading.stop().toFuture();
        }

        assertThat(stopped).succeedsWithin(PATIENCE);
        Await.until("the start ends", started::isDone);
        assertThat(loading.currentState()).isEqualTo(JoinState.STOPPED);
        assertThat(keys(load(stored("a")))).containsOnly("key");
    }

    @Test
    void aStopDuringASnapshotKeepsAllWritesAndLeavesNoPartialFile() {
        InterceptedDisk disk = new InterceptedDisk(root.resolve("a"));
        Grapevine node = start(inMemory().storage(disk, SyncPolicy.EVERY_SECOND));
        CompletableFuture<Void> stopped;
        try (InterceptedDisk.Stall stall = disk.stall(Operation.APPEND, ".snapshot")) {
            Flux.range(0, 200).concatMap(i -> map(node).put("key " + i, LARGE)).blockLast(PATIENCE);
            stall.awaitReached();
            stopped = node.stop().toFuture();
        }

        assertThat(stopped).succeedsWithin(PATIENCE);
        assertThat(files("a")).noneMatch(file -> file.toString().endsWith(".tmp"));
        assertThat(keys(load(stored("a")))).hasSize(200);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void noThreadAndNoOpenFileIsLeftAfterAStopOrARefusal() throws Exception {
        Set<Thread> others = storageThreads();
        Grapevine first = start(stored("a"));
        writeUntilSnapshot(first, "a");
        assertThat(openFiles()).isNotEmpty();
        assertThat(storageThreads()).isNotEqualTo(others);
        stop(first);
        stop(start(stored("a")));
        assertThatThrownBy(() ->
                        start(Grapevine.builder("other").bind("127.0.0.1:0").storage(root.resolve("a"))))
                .isInstanceOf(StorageException.class);

        assertThat(openFiles()).isEmpty();
        for (Thread thread : storageThreads()) {
            // Less than the time after which an idle thread ends by itself.
            assertThat(others.contains(thread) || endsWithin(thread, Duration.ofSeconds(5)))
                    .as("%s ends", thread)
                    .isTrue();
        }
    }

    private static boolean endsWithin(Thread thread, Duration time) throws InterruptedException {
        thread.join(time.toMillis());
        return !thread.isAlive();
    }

    private static Set<Thread> storageThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("grapevine.*-storage.*"))
                .collect(Collectors.toSet());
    }

    private List<Path> openFiles() throws IOException {
        List<Path> open = new ArrayList<>();
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors.toList()) {
                try {
                    open.add(Files.readSymbolicLink(descriptor));
                } catch (NoSuchFileException closedMeanwhile) {
                    // the descriptor has just been closed
                }
            }
        }
        Path real = root.toRealPath();
        return open.stream().filter(file -> file.startsWith(real)).toList();
    }
}
