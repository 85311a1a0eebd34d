package dev.grapevine.crdt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class EntryMemoryTest {

    private static final int ENTRIES = 200_000;
    /** Of both, a whole number of words: others are padded to one. */
    private static final int KEY_BYTES = 8;

    private static final int VALUE_BYTES = 104;

    @Test
    void anEntryTakesAtMost150BytesBeyondKeyAndValue() {
        DotMap map = new DotMap();
        long before = usedBytes();
        Origin origin = new Origin(new MemberId(1, 2), 3);
        for (int i = 1; i <= ENTRIES; i++) {
            Dot dot = new Dot(origin, i);
            Sibling written = new Sibling(dot, new HybridTimestamp(i, 0), Bytes.wrap(new byte[VALUE_BYTES]));
            map.apply(Bytes.utf8(String.valueOf(10_000_000 + i)), dot, written, List.of());
        }
        long each = (usedBytes() - before) / ENTRIES;
        assertThat(map.entries().size()).isEqualTo(ENTRIES);
        assertThat(each - KEY_BYTES - VALUE_BYTES).isLessThanOrEqualTo(150);
    }

    @Test
    void aKeyThatExpiresAddsAtMost32Bytes() {
        List<Bytes> keys =
                IntStream.range(0, ENTRIES).mapToObj(i -> Bytes.utf8("k" + i)).toList();
        HiddenKeys hidden = new HiddenKeys();
        long before = usedBytes();
        keys.forEach(key -> hidden.add(key, 1000));
        assertThat((usedBytes() - before) / ENTRIES).isLessThanOrEqualTo(32);
        assertThat(hidden.firstDue(1000)).isEqualTo(keys.get(0));
    }

    @Test
    void thePaddingOfAFewLargeValuesIsFoundAmongManySmallOnes() {
        DotMap map = new DotMap();
        Origin origin = new Origin(new MemberId(1, 2), 3);
        Bytes large = Bytes.wrap(new byte[210_000]); // four fill a region of 1 MiB
        for (int i = 1; i <= 4000; i++) {
            Dot dot = new Dot(origin, i);
            Sibling written = new Sibling(dot, new HybridTimestamp(i, 0), i % 100 == 0 ? large : Bytes.EMPTY);
            map.apply(Bytes.utf8("k" + i), dot, written, List.of());
        }
        assertThat(HeapWeights.padding(map.entries())).isCloseTo(10 * ((1L << 20) - 4 * 210_000), withinPercentage(20));
    }

    private static long usedBytes() {
        System.gc();
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }
}
