package dev.grapevine.storage;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Backups that are made by copying the files of a running node. */
@Tag("ci")
class BackupTest extends StoredNodes {

    @Test
    void aCopyDuringWritesAndSnapshotsHasEveryWriteThatCompletedBeforeIt() throws IOException {
        Grapevine node = start(inMemory().storage(root.resolve("a"), SyncPolicy.ALWAYS));
        AtomicInteger completed = new AtomicInteger();
        Disposable writes = Flux.range(0, Integer.MAX_VALUE)
                .concatMap(i -> Mono.when(
                                map(node).put("key " + i, "value"),
                                node.map("ballast", Codecs.utf8()).put("key " + i % 50, LARGE))
                        .doOnSuccess(done -> completed.incrementAndGet()))
                .subscribe();
        Map<String, Integer> backups = new TreeMap<>();
        for (int backup = 1; backup <= TestScale.size(6, 20); backup++) {
            // Four of these steps lead to the next snapshot, so every fourth copy starts about when a snapshot does.
            int due = backup * 42;
            Await.until("writes complete", () -> completed.get() >= due);
            backups.put("backup" + backup, completed.get());
            copy("a", "backup" + backup);
        }
        writes.dispose();

        backups.forEach((backup, count) -> {
            Grapevine restored = load(stored(backup));
            assertThat(keys(restored))
                    .as(backup)
                    .containsAll(
                            IntStream.range(0, count).mapToObj(i -> "key " + i).toList());
            assertThat(status(restored).damagedFiles()).as(backup).isEmpty();
            stop(restored);
        });
    }

    @Test
    void aCopyThatASnapshotOvertakesIsComplete() throws IOException {
        Grapevine node = start(inMemory().storage(root.resolve("a"), SyncPolicy.ALWAYS));
        put(node, "first");
        writeUntilSnapshot(node, "a");
        put(node, "second");
        writeUntilSnapshot(node, "a");
        put(node, "third");

        List<Path> listed = files("a");
        writeUntilSnapshot(node, "a");
        stop(node);
        assertThat(listed).anyMatch(Files::notExists);
        copy(listed, "backup");

        Grapevine restored = load(stored("backup"));
        assertThat(keys(restored)).containsOnly("first", "second", "third");
        assertThat(status(restored).damagedFiles()).isEmpty();
    }

    @Test
    void aBackupThatIsRestoredBesideLivePeersIsMergedAndRollsNothingBack() throws IOException {
        Grapevine peer = backUpAndChange();

        Grapevine restored = load(stored("backup", peer));
        assertThat(keys(restored)).containsOnly("kept", "removed");
        restored.join().block(PATIENCE);
        put(restored, "new");

        awaitKeys(Set.of("kept", "added", "new"), restored, peer);
    }

    @Test
    void aClusterRollsBackWhenEachDirectoryIsReplacedOrEmptied() throws IOException {
        stop(backUpAndChange());

        Grapevine empty = start(stored("empty"));
        Grapevine restored = start(stored("backup", empty));
        put(restored, "new");

        awaitKeys(Set.of("kept", "removed", "new"), restored, empty);
    }

    /** Backs a member up, changes the map and stops that member. Returns its running peer. */
    private Grapevine backUpAndChange() throws IOException {
        Grapevine node = start(inMemory().storage(root.resolve("a"), SyncPolicy.ALWAYS));
        Grapevine peer = start(stored("b", node));
        put(node, "kept", "removed");
        copy("a", "backup");
        map(node).remove("removed").block(PATIENCE);
        put(node, "added");
        awaitKeys(Set.of("kept", "added"), peer);
        stop(node);
        return peer;
    }
}
