package dev.grapevine.storage.log;

import static dev.grapevine.storage.log.History.BATCHES;
import static dev.grapevine.storage.log.History.writes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whatever happens to a log, it loads as what was written or with holes that a peer fills. */
@Tag("ci")
class DamagedLogTest {

    private final MemoryDisk disk = new MemoryDisk();
    private final Start writer = new Start(disk);
    private final String log = disk.named(".log").get(0);
    private final History history = new History();

    /** The content before the first batch, and after each. */
    private final List<Map<String, StoreContent>> states = new ArrayList<>(List.of(Map.of()));

    /** Appends all batches, and syncs each of the first ones. */
    private byte[] write(int synced) {
        for (Consumer<History> batch : BATCHES) {
            batch.accept(history);
            history.appendTo(writer);
            if (states.size() <= synced) {
                writer.directory.sync();
            }
            states.add(history.content());
        }
        return disk.get(log);
    }

    private Map<String, StoreContent> stateUpTo(int offset) {
        return states.get((int) Block.ofRecords(disk.get(log)).stream()
                .filter(block -> block.to() <= offset)
                .count());
    }

    private Start loadWithout(int batch) {
        return new Start(
                disk.flip(log, Block.ofRecords(disk.get(log)).get(batch).lastBit()));
    }

    private void assertIsTorn(MemoryDisk torn, int end, String as) {
        byte[] bytes = torn.get(log);
        for (int start = 0; start < 2; start++) { // the second start also has the first one's record of the length
            Start loaded = new Start(torn);
            assertThat(loaded.content()).as(as).isEqualTo(stateUpTo(end));
            assertThat(loaded.reports).as(as).isEmpty();
            assertThat(loaded.directory.damagedFiles()).as(as).isEmpty();
        }
        assertThat(torn.get(log)).as(as).isEqualTo(bytes);
    }

    private void assertIsDamaged(MemoryDisk damaged, int offset, String as) {
        byte[] bytes = damaged.get(log);
        String kept = log + ".damaged";
        Start loaded = new Start(damaged);
        history.assertOnlyHoles(loaded, as);
        assertThat(loaded.reports).as(as).startsWith("/data/" + kept + " at " + offset);
        assertThat(loaded.directory.damagedFiles()).as(as).containsExactly("/data/" + kept);
        assertThat(damaged.list()).as(as).doesNotContain(log);
        assertThat(damaged.get(kept)).as(as).isEqualTo(bytes);
    }

    @Test
    void everyPrefixOfTheNewestLogIsATornTailAfterItsWholeBatches() {
        byte[] bytes = write(BATCHES.size());
        for (int length = Block.all(bytes).get(0).to(); length <= bytes.length; length++) {
            assertIsTorn(disk.copy().put(log, Arrays.copyOf(bytes, length)), length, "length " + length);
        }
    }

    @Test
    void aNewestLogWithoutItsHeaderIsDamaged() {
        byte[] bytes = write(BATCHES.size());
        assertIsDamaged(disk.copy().put(log, new byte[bytes.length]), 0, "zeroed");
        for (int length = 0; length < Block.all(bytes).get(0).to(); length++) {
            assertIsDamaged(disk.copy().put(log, Arrays.copyOf(bytes, length)), 0, "length " + length);
        }
    }

    @Test
    void everyPrefixOfAnEarlierLogIsDamageUnlessItLacksOnlyTheTailThatMovedToTheNext() {
        byte[] bytes = write(3);
        int synced = Block.ofRecords(bytes).get(2).to();
        history.write("s", 1, "f", "2").write("s", 1, "a", null).appendTo(new Start(disk));
        for (int length = 0; length <= bytes.length; length++) {
            MemoryDisk cut = disk.copy().put(log, Arrays.copyOf(bytes, length));
            if (length < synced) {
                assertIsDamaged(cut, Block.containing(bytes, length).from(), "length " + length);
            } else {
                Start loaded = new Start(cut);
                assertThat(loaded.content()).as("length %d", length).isEqualTo(history.content());
                assertThat(loaded.reports).as("length %d", length).isEmpty();
            }
        }
    }

    @Test
    void everyFlippedBitOfALogThatTookOverATailLeavesOnlyHoles() {
        write(2);
        history.play(List.of(more -> more.write("s", 1, "f", "2").write("s", 1, "a", null)), new Start(disk));
        String second = disk.named(".log").get(1);
        int synced = disk.get(second).length - Block.HEADER;
        for (int bit = 0; bit < 8 * synced; bit++) {
            Start loaded = new Start(disk.copy().flip(second, bit));
            history.assertOnlyHoles(loaded, "bit " + bit);
            assertThat(loaded.directory.damagedFiles()).containsExactly("/data/" + second + ".damaged");
        }
    }

    @Test
    void everyRunOfLostBlocksAcrossTheLastSyncLeavesOnlyHoles() {
        byte[] bytes = write(3);
        List<Block> blocks = Block.all(bytes);
        for (int first = 0; first < blocks.size(); first++) {
            for (int last = first; last < blocks.size(); last++) {
                MemoryDisk lossy = disk.copy().put(log, zeroed(bytes, blocks.subList(first, last + 1), -1));
                Start loaded = new Start(lossy);
                history.assertOnlyHoles(loaded, "blocks " + first + " to " + last);
                assertThat(new Start(lossy).content()).isEqualTo(loaded.content());
            }
        }
    }

    @Test
    void everyFlippedBitIsDamageInSyncedDataAndATornTailAfterIt() {
        int batches = BATCHES.size() - 1;
        byte[] bytes = write(batches);
        int synced = Block.ofRecords(bytes).get(batches - 1).to();
        for (int bit = 0; bit < 8 * bytes.length; bit++) {
            int block = Block.containing(bytes, bit / 8).from();
            if (block < synced) {
                assertIsDamaged(disk.copy().flip(log, bit), block, "bit " + bit);
            } else {
                assertIsTorn(disk.copy().flip(log, bit), block, "bit " + bit);
            }
        }
    }

    @Test
    void everySubsetOfLostUnsyncedBlocksIsATornTailFromTheFirstOne() {
        byte[] bytes = write(2);
        List<Block> unsynced = Block.all(bytes).stream()
                .filter(block -> block.from() >= Block.ofRecords(bytes).get(1).to())
                .toList();
        assertThat(unsynced).hasSize(6);
        for (int lost = 1; lost < 1 << unsynced.size(); lost++) {
            int first = unsynced.get(Integer.numberOfTrailingZeros(lost)).from();
            assertIsTorn(disk.copy().put(log, zeroed(bytes, unsynced, lost)), first, "subset " + lost);
        }
    }

    @Test
    void everySubsetOfLostSyncedBlocksLeavesOnlyHoles() {
        byte[] bytes = write(BATCHES.size());
        List<Block> blocks = Block.ofRecords(bytes);
        for (int lost = 1; lost < 1 << blocks.size(); lost++) {
            int first = blocks.get(Integer.numberOfTrailingZeros(lost)).from();
            assertIsDamaged(disk.copy().put(log, zeroed(bytes, blocks, lost)), first, "subset " + lost);
        }
    }

    private static byte[] zeroed(byte[] file, List<Block> blocks, int subset) {
        byte[] copy = file.clone();
        for (int i = 0; i < blocks.size(); i++) {
            if ((subset >> i & 1) == 1) {
                Arrays.fill(copy, blocks.get(i).from(), blocks.get(i).to(), (byte) 0);
            }
        }
        return copy;
    }

    @Test
    void aLostBlockTakesOnlyTheChangesThatDependOnIt() {
        write(BATCHES.size());
        Start loaded = loadWithout(2); // c and d, and so the transfer, its successor of e and the removal of d
        assertThat(writes(loaded, "s")).containsExactly("a=1", "a=2", "b=2", "f=1");
        assertThat(writes(loaded, "new")).containsExactly("z=1");
        assertThat(loaded.content()).containsEntry("emptied", history.content().get("emptied"));
        assertThat(loaded.reports).endsWith("skipped 3");
    }

    @Test
    void aDamagedLogIsReadAgainUntilASnapshotReplacesItAndIsListedUntilItIsDeleted() {
        write(BATCHES.size());
        Start first = loadWithout(2);
        Start second = new Start(disk);
        assertThat(second.content()).isEqualTo(first.content());
        assertThat(second.directory.isSnapshotDue()).isTrue();
        byte[] kept = disk.get(log + ".damaged");
        second.snapshot(second.stores);
        second.snapshot(second.stores);

        Start third = new Start(disk);
        assertThat(third.content()).isEqualTo(first.content());
        assertThat(third.directory.isSnapshotDue()).isFalse();
        assertThat(third.directory.damagedFiles()).containsExactly("/data/" + log + ".damaged");
        assertThat(disk.get(log + ".damaged")).isEqualTo(kept);

        Start fourth = new Start(disk.without(disk.named(".damaged")));
        assertThat(fourth.content()).isEqualTo(first.content());
        assertThat(fourth.directory.damagedFiles()).isEmpty();
    }

    @Test
    void aStateTransferThatLosesAnyOfItsBlocksIsLeftOutAsAWhole() {
        history.play(BATCHES, writer);
        Map<String, StoreContent> before = history.content();
        history.transfer("s", peer -> {
            for (int i = 0; i < 100; i++) {
                peer.write("s", 3, "key " + i, "v".repeat(1000));
            }
        });
        history.appendTo(writer);
        writer.directory.sync();
        List<Block> blocks = Block.ofRecords(disk.get(log));
        assertThat(blocks).hasSize(BATCHES.size() + 4);
        assertThat(new Start(disk.copy()).content()).isEqualTo(history.content());
        for (Block block : blocks.subList(BATCHES.size(), blocks.size())) {
            assertThat(new Start(disk.copy().flip(log, block.lastBit())).content())
                    .isEqualTo(before);
        }
    }

    @Test
    void aValueThatHoldsBlocksOfAnotherLogOrOfAnotherOffsetIsNotReadAsBlocks() {
        history.write("s", 1, "a", "1").appendTo(writer);
        MemoryDisk other = new MemoryDisk();
        Start otherWriter = new Start(other, Start.CLUSTER, Start.SELF, 2);
        History removing = new History().write("s", 1, "a", "1");
        removing.appendTo(otherWriter);
        removing.write("s", 1, "a", null).appendTo(otherWriter);
        String otherLog = other.named(".log").get(0);
        Block removal = Block.ofRecords(other.get(otherLog)).get(1);
        byte[] payload = Arrays.copyOfRange(other.get(otherLog), removal.from() + Block.HEADER, removal.to());
        int offset = offsetOfNextValue(Block.HEADER + payload.length);

        assertThat(loadWithImitation(Block.encode(otherLog, offset, 0, payload)))
                .containsExactly("a=1");
        assertThat(loadWithImitation(Block.encode(log, offset + 1, 0, payload))).containsExactly("a=1");
        assertThat(loadWithImitation(Block.encode(log, offset, 0, payload)))
                .as("the control, which takes the file's salt and the exact offset")
                .isEmpty();
    }

    private int offsetOfNextValue(int length) {
        return withValue(new byte[length]).length - Block.HEADER - 1 - length;
    }

    /** Returns the log with a synced write of a value, which only an empty list and an empty block follow. */
    private byte[] withValue(byte[] value) {
        MemoryDisk again = new MemoryDisk();
        Start start = new Start(again);
        History same = new History().write("s", 1, "a", "1");
        same.appendTo(start);
        same.writeBytes("files", 1, "upload", Bytes.wrap(value)).appendTo(start);
        start.directory.sync();
        return again.get(log);
    }

    /** Damages the header of the value's block, so that the search for the next block passes through the value. */
    private List<String> loadWithImitation(byte[] block) {
        MemoryDisk damaged = new MemoryDisk().put(log, withValue(block));
        return writes(new Start(damaged.flip(log, 8 * disk.get(log).length)), "s");
    }

    @Test
    void aBlockWithAValidChecksumAndAMalformedRecordIsDamage() {
        byte[] bytes = write(BATCHES.size());
        Block transfer = Block.ofRecords(bytes).get(3);
        byte[] unknown = new byte[transfer.to() - transfer.from() - Block.HEADER];
        Arrays.fill(unknown, (byte) 99);
        byte[] block = Block.encode(log, transfer.from(), 0, unknown);
        System.arraycopy(block, 0, bytes, transfer.from(), block.length);
        Start loaded = new Start(disk.put(log, bytes));
        history.assertOnlyHoles(loaded, "without the transfer");
        assertThat(writes(loaded, "s")).containsExactly("a=1", "a=2", "b=2", "c=1", "f=1");
        assertThat(loaded.directory.damagedFiles()).containsExactly("/data/" + log + ".damaged");
    }

    @Test
    void aMissingLogIsNamedAndLeavesOnlyHoles() {
        history.play(BATCHES.subList(0, 2), writer);
        history.play(BATCHES.subList(2, 4), new Start(disk));
        history.play(BATCHES.subList(4, 7), new Start(disk));
        for (int generation = 1; generation <= 2; generation++) {
            String name = disk.named(".log").get(generation - 1);
            Start loaded = new Start(disk.copy().without(List.of(name)));
            history.assertOnlyHoles(loaded, name);
            assertThat(writes(loaded, "s")).contains("b=2", "f=1");
            assertThat(loaded.reports).startsWith("missing /data/000000000" + generation + "-*.log");
            assertThat(loaded.directory.damagedFiles()).containsExactly("/data/000000000" + generation + "-*.log");
            assertThat(loaded.directory.isSnapshotDue()).isTrue();
        }
    }

    @Test
    void holesBeyondTheRangesOfADigestAreMergedIntoOne() {
        history.write("s", 1, "hot", "lost").appendTo(writer);
        for (int i = 0; i < AntiEntropyFrame.MAX_RANGES + 10; i++) {
            history.write("s", 1, "key " + i, "v").write("s", 1, "hot", "depends on the lost one");
        }
        history.appendTo(writer);
        writer.directory.sync();
        Start loaded = loadWithout(0);
        history.assertOnlyHoles(loaded, "at the limit");
        assertThat(loaded.content().get("s").context().cloud()).hasSize(AntiEntropyFrame.MAX_RANGES);
    }

    @Test
    void anIntactLogIsReplayedWholeWhateverItsNumberOfOrigins() {
        for (int member = 1; member <= AntiEntropyFrame.MAX_ORIGINS + 10; member++) {
            history.write("s", member, "key " + member, "v");
        }
        history.appendTo(writer);
        Start loaded = new Start(disk);
        assertThat(loaded.reports).isEmpty();
        assertThat(loaded.content()).isEqualTo(history.content());
    }

    @Test
    void afterDamageOriginsBeyondThoseOfADigestAreLeftOut() {
        history.write("other", 1, "key", "lost").appendTo(writer);
        for (int member = 1; member <= AntiEntropyFrame.MAX_ORIGINS + 10; member++) { // as if a pruning was lost
            history.write("s", member, "key " + member, "v");
        }
        history.write("s", 1, "known origin", "v").appendTo(writer);
        writer.directory.sync();
        Start loaded = loadWithout(0);
        history.assertOnlyHoles(loaded, "at the limit");
        CausalContext context = loaded.content().get("s").context();
        assertThat(context.runs().counters().size()).isEqualTo(AntiEntropyFrame.MAX_ORIGINS);
        assertThat(context.runs().get(History.member(1))).isEqualTo(2);
    }
}
