package dev.grapevine.storage;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.Platform;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.storage.log.DirectoryReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

@Tag("ci")
class BackupCallTest extends StoredNodes {

    private void backUp(Grapevine node, String directory) {
        node.backup(root.resolve(directory)).block(PATIENCE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNodeStartsFromABackupWithAllTypesButPresence(boolean hasStorage) {
        Grapevine node = start(hasStorage ? stored("a") : inMemory());
        put(node, "kept", "removed");
        map(node).remove("removed").block(PATIENCE);
        node.counter("counter").add(3).block(PATIENCE);
        node.presence("online", Codecs.utf8(), Codecs.utf8())
                .enter("ada", "here")
                .block(PATIENCE);

        backUp(node, "backups/first");
        put(node, "later");

        assertThat(files("backups")).containsExactly(root.resolve("backups/first"));
        assertThat(DirectoryReport.read(root.resolve("backups/first")).stores())
                .extracting(StoredState::store)
                .noneMatch(store -> store.endsWith("online"));
        Grapevine restored = start(stored("backups/first"));
        assertThat(keys(restored)).containsOnly("kept");
        assertThat(restored.counter("counter").value()).isEqualTo(3);
        put(restored, "new");
        stop(restored);
        Grapevine again = load(stored("backups/first"));
        assertThat(keys(again)).containsOnly("kept", "new");
        assertThat(status(again).damagedFiles()).isEmpty();
    }

    @Test
    void aBackupDuringWritesIsOneInstantOfAllStoresAfterTheCall() {
        Grapevine node = start(inMemory());
        AtomicInteger completed = new AtomicInteger();
        Disposable writes = Flux.range(0, Integer.MAX_VALUE)
                .concatMap(i -> map(node)
                        .put("key " + i, "value")
                        .then(Mono.defer(() -> node.counter("count").add(1)))
                        .doOnSuccess(done -> completed.incrementAndGet()))
                .subscribe();
        Await.until("writes complete", () -> completed.get() > 200);
        int before = completed.get();
        backUp(node, "backup");
        writes.dispose();

        Grapevine restored = load(stored("backup"));
        Set<String> keys = keys(restored);
        assertThat(keys)
                .containsAll(
                        IntStream.range(0, before).mapToObj(i -> "key " + i).toList());
        assertThat(keys.size() - restored.counter("count").value()).isBetween(0L, 1L);
    }

    @Test
    void aBackupWaitsUntilTheNodeIsReady() {
        Grapevine peer = start(inMemory());
        put(peer, "theirs");
        Grapevine node = load(inMemory(peer));

        CompletableFuture<Void> backup = node.backup(root.resolve("backup")).toFuture();
        node.join().then(Mono.fromFuture(backup)).block(PATIENCE);

        assertThat(keys(load(stored("backup")))).containsOnly("theirs");
    }

    @Test
    void anExistingPathIsRefusedAndLeftUnchanged() throws IOException {
        Grapevine node = start(stored("a"));
        Path notes = Files.writeString(root.resolve("notes"), "text");
        backUp(node, "backup");
        var before = contents("backup");

        for (String existing : new String[] {"notes", "backup", "a"}) {
            assertThatThrownBy(() -> backUp(node, existing))
                    .isInstanceOf(StorageException.class)
                    .hasMessageContainingAll(root.resolve(existing).toString(), "exists already");
        }

        assertThat(notes).hasContent("text");
        assertThat(contents("backup")).isEqualTo(before);
        assertThat(files("")).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a/backup", "a/new/backup", "link/backup", "new/../a/backup"})
    void aPathInsideTheLiveDirectoryIsRefused(String path) throws IOException {
        Grapevine node = start(stored("a"));
        if (path.startsWith("link/")) {
            Platform.assumeUnixFiles();
            Files.createSymbolicLink(root.resolve("link"), root.resolve("a"));
        }

        assertThatThrownBy(() -> backUp(node, path))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("inside the storage directory");

        assertThat(files("a")).noneMatch(Files::isDirectory);
    }

    @Test
    void aPathInsideABackupIsRefused() throws IOException {
        Grapevine node = start(inMemory());
        backUp(node, "backup");

        assertThatThrownBy(() -> backUp(node, "backup/inner"))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("inside the storage directory");

        assertThat(files("backup")).hasSize(1);
    }

    @Test
    void aFailedBackupLeavesNothingAndTheNextOneSucceeds() throws IOException {
        Grapevine node = start(inMemory());
        Files.writeString(root.resolve("file"), "text");

        assertThatThrownBy(() -> backUp(node, "file/backup")).isInstanceOf(StorageException.class);
        backUp(node, "backup");

        assertThat(files("")).containsExactly(root.resolve("backup"), root.resolve("file"));
    }

    @Test
    void aStoppedNodeRefusesABackup() {
        Grapevine node = start(inMemory());
        stop(node);

        StepVerifier.create(node.backup(root.resolve("backup")))
                .expectError(IllegalStateException.class)
                .verify(PATIENCE);
        assertThat(files("")).isEmpty();
    }
}
