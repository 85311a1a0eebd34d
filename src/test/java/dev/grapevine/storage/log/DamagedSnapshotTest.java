package dev.grapevine.storage.log;

import static dev.grapevine.storage.log.History.BATCHES;
import static java.util.Comparator.comparingInt;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.storage.StorageException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A damaged snapshot loses nothing while its fallback exists, and leaves only holes otherwise. */
@Tag("ci")
class DamagedSnapshotTest {

    private final MemoryDisk disk = new MemoryDisk();
    private final Start writer = new Start(disk);
    private final History history = new History();

    /** Writes two snapshots with a log after each, and returns the name of the second. */
    private String write() {
        history.play(BATCHES.subList(0, 2), writer);
        writer.snapshot(history.state());
        history.play(BATCHES.subList(2, 6), writer);
        writer.snapshot(history.state());
        history.play(BATCHES.subList(6, 7), writer);
        return disk.named(".snapshot").get(1);
    }

    private void deleteFallback(String snapshot) {
        disk.without(disk.list().stream()
                .filter(name -> name.compareTo(snapshot.substring(0, 10)) < 0)
                .toList());
    }

    private void forEveryPrefixAndFlippedBit(String snapshot, BiConsumer<Start, String> check) {
        byte[] bytes = disk.get(snapshot);
        for (int length = 0; length < bytes.length; length++) {
            String as = "length " + length;
            check.accept(loadDamaged(disk.copy().put(snapshot, Arrays.copyOf(bytes, length)), snapshot, as), as);
        }
        for (int bit = 0; bit < 8 * bytes.length; bit++) {
            check.accept(loadDamaged(disk.copy().flip(snapshot, bit), snapshot, "bit " + bit), "bit " + bit);
        }
    }

    private static Start loadDamaged(MemoryDisk damaged, String snapshot, String as) {
        byte[] bytes = damaged.get(snapshot);
        Start loaded = new Start(damaged);
        assertThat(loaded.directory.damagedFiles()).as(as).containsExactly("/data/" + snapshot + ".damaged");
        assertThat(loaded.directory.isSnapshotDue()).as(as).isTrue();
        assertThat(damaged.list()).as(as).doesNotContain(snapshot);
        assertThat(damaged.get(snapshot + ".damaged")).as(as).isEqualTo(bytes);
        return loaded;
    }

    @Test
    void withItsFallbackEveryPrefixAndFlippedBitGivesWhatWasWritten() {
        forEveryPrefixAndFlippedBit(
                write(), (loaded, as) -> assertThat(loaded.content()).as(as).isEqualTo(history.content()));
    }

    @Test
    void withoutItsFallbackEveryPrefixAndFlippedBitLeavesOnlyHoles() {
        String snapshot = write();
        deleteFallback(snapshot);
        forEveryPrefixAndFlippedBit(snapshot, (loaded, as) -> {
            history.assertOnlyHoles(loaded, as);
            assertThat(History.writes(loaded, "s")).as(as).contains("f=1");
        });
    }

    @Test
    void withoutItsFallbackALostBlockTakesOnlyTheStoresInIt() {
        for (String store : List.of("first", "second", "third")) {
            for (int i = 0; i < 80; i++) {
                history.write(store, 1, "key " + i, "v".repeat(1000));
            }
        }
        writer.snapshot(history.state());
        String snapshot = disk.named(".snapshot").get(0);
        deleteFallback(snapshot);
        List<String> survivors = Block.ofRecords(disk.get(snapshot)).stream()
                .map(block -> {
                    Start loaded = loadDamaged(disk.copy().flip(snapshot, block.lastBit()), snapshot, block.toString());
                    assertThat(history.content()).containsAllEntriesOf(loaded.content());
                    return String.join(" ", loaded.content().keySet());
                })
                .toList();
        assertThat(survivors)
                .containsExactly(
                        "second third",
                        "second third",
                        "third",
                        "first third",
                        "first",
                        "first second",
                        "first second",
                        "first second");
    }

    @Test
    void twoDamagedSnapshotsAreBothKeptAndLeaveOnlyHoles() {
        write();
        List<String> snapshots = disk.named(".snapshot");
        snapshots.forEach(name -> disk.flip(name, 8 * disk.get(name).length - 1));
        Start loaded = new Start(disk);
        history.assertOnlyHoles(loaded, "without snapshots");
        assertThat(History.writes(loaded, "new")).containsExactly("z=1");
        assertThat(loaded.directory.damagedFiles())
                .isEqualTo(snapshots.stream()
                        .map(name -> "/data/" + name + ".damaged")
                        .toList());
    }

    @Test
    void aDeletedSnapshotIsReplacedByItsFallback() {
        Start loaded = new Start(disk.without(List.of(write())));
        assertThat(loaded.content()).isEqualTo(history.content());
        assertThat(loaded.reports).isEmpty();
    }

    @Test
    void aFallbackThatLacksTheChangesOfAFailedLogLeavesOnlyHoles() {
        history.play(BATCHES.subList(0, 2), writer);
        history.play(BATCHES.subList(2, 4), new Start(new MemoryDisk()));
        writer.directory.rebuild(history.state());
        history.play(BATCHES.subList(4, 7), writer);
        assertThat(new Start(disk.copy()).content()).isEqualTo(history.content());
        forEveryPrefixAndFlippedBit(disk.named(".snapshot").get(0), history::assertOnlyHoles);
    }

    @Test
    void mutatedRecordsWithValidChecksumsAreLoadedOrReported() {
        history.play(BATCHES.subList(0, 2), writer);
        writer.snapshot(history.state());
        history.play(BATCHES.subList(2, BATCHES.size()), writer);

        for (String name :
                List.of(disk.named(".snapshot").get(0), disk.named(".log").get(1))) {
            byte[] file = disk.get(name);
            List<Block> blocks = Block.all(file).stream()
                    .filter(block -> block.payload(file).length() > 0)
                    .toList();
            Mutations.of(payload -> {
                        Block original = Collections.max(
                                blocks, comparingInt(block -> commonPrefix(block.payload(file), payload)));
                        return loads(disk.copy().put(name, original.replace(name, file, payload))) ? payload : null;
                    })
                    .rejectedBy(StorageException.class, "Cannot load /data/" + name)
                    .overhead(1 << 20)
                    .inputs(500, 20_000)
                    .verify(blocks.stream().map(block -> block.payload(file)));
        }
    }

    /** Whatever was loaded must give an intact snapshot. */
    private static boolean loads(MemoryDisk mutated) {
        Start loaded = new Start(mutated);
        loaded.snapshot(loaded.stores);
        assertThat(new Start(mutated).reports).isEmpty();
        return loaded.reports.isEmpty();
    }

    private static int commonPrefix(Bytes one, Bytes other) {
        return one.equals(other) ? Integer.MAX_VALUE : Arrays.mismatch(one.toArray(), other.toArray());
    }
}
