package dev.grapevine.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class ContentHashTest {

    private static final Bytes KEY = Bytes.utf8("key");

    @Test
    void valuesWithTheSameHashCodeAreToldApart() {
        assertThat(Bytes.utf8("Aa")).hasSameHashCodeAs(Bytes.utf8("BB"));
        assertThat(ContentHash.of(KEY, write(1, "Aa"))).isNotEqualTo(ContentHash.of(KEY, write(1, "BB")));
        assertThat(ContentHash.of(Bytes.utf8("Aa"), write(1, "v")))
                .isNotEqualTo(ContentHash.of(Bytes.utf8("BB"), write(1, "v")));
    }

    /** Computed by another implementation, in Python; members of different releases compare them. */
    @Test
    void theHashOfACertainContentNeverChanges() {
        TreeMap<Integer, Long> byLength = new TreeMap<>();
        for (int length : new int[] {0, 1, 3, 4, 7, 8, 15, 16, 17, 32, 33, 100}) {
            byte[] content = new byte[length + 2];
            for (int i = 0; i < length; i++) {
                content[i + 1] = (byte) (i * 37 + 200);
            }
            byLength.put(length, ContentHash.of(Bytes.wrap(content, 1, length)));
        }
        assertThat(byLength)
                .containsEntry(0, 0x42bc986dc5eec4d3L)
                .containsEntry(1, 0xa55343beb5451dd9L)
                .containsEntry(3, 0xc16b838588ede0f7L)
                .containsEntry(4, 0x33d305e48e299f82L)
                .containsEntry(7, 0x1b12b9cbfd79fe4dL)
                .containsEntry(8, 0xb4d01e9f5b150ac7L)
                .containsEntry(15, 0x9b38153e851db305L)
                .containsEntry(16, 0x7117a39b5b1315ccL)
                .containsEntry(17, 0x0da56f8d5985fffdL)
                .containsEntry(32, 0x8d088f8e5fa4f7e5L)
                .containsEntry(33, 0xc35a062c4ab2e7bfL)
                .containsEntry(100, 0x7d1ad909383fef2cL);

        Sibling one =
                sibling(new Origin(new MemberId(1, 2), 3), 4, new HybridTimestamp(1_700_000_000_000L, 5), "value");
        Sibling two = sibling(new Origin(new MemberId(1, 3), 9), 1, new HybridTimestamp(1_700_000_000_001L, 0), "");
        assertThat(ContentHash.of(KEY, one)).isEqualTo(0x159d84a9770c88e8L);
        assertThat(ContentHash.of(KEY, Objects.requireNonNull(Siblings.of(List.of(two, one)))))
                .isEqualTo(0x99c207204367884eL)
                .isEqualTo(ContentHash.of(KEY, one.with(two)));
    }

    @Test
    void eachPartOfAnEntryCounts() {
        Origin origin = new Origin(new MemberId(1, 2), 3);
        HybridTimestamp stamp = new HybridTimestamp(5, 6);
        Set<Long> hashes = new HashSet<>(List.of(
                ContentHash.of(KEY, sibling(origin, 4, stamp, "v")),
                ContentHash.of(KEY, sibling(new Origin(new MemberId(0, 2), 3), 4, stamp, "v")),
                ContentHash.of(KEY, sibling(new Origin(new MemberId(1, 3), 3), 4, stamp, "v")),
                ContentHash.of(KEY, sibling(new Origin(new MemberId(1, 2), 4), 4, stamp, "v")),
                ContentHash.of(KEY, sibling(origin, 5, stamp, "v")),
                ContentHash.of(KEY, sibling(origin, 4, new HybridTimestamp(6, 6), "v")),
                ContentHash.of(KEY, sibling(origin, 4, new HybridTimestamp(5, 7), "v")),
                ContentHash.of(KEY, sibling(origin, 4, stamp, "w")),
                ContentHash.of(Bytes.EMPTY, sibling(origin, 4, stamp, "v"))));
        assertThat(hashes).hasSize(9);
    }

    @Test
    @Tag("full")
    void aMillionEntriesThatDifferByLittleHaveAMillionHashes() {
        Set<Long> hashes = new HashSet<>();
        for (int i = 0; i < 1_000_000; i++) {
            hashes.add(ContentHash.of(Bytes.utf8("key-" + i / 1000), write(i % 10 + 1, "value-" + i % 1000 / 10)));
        }
        assertThat(hashes).hasSize(1_000_000);
    }

    private static Sibling write(long counter, String value) {
        return sibling(new Origin(new MemberId(0, 1), 1), counter, HybridTimestamp.ZERO, value);
    }

    private static Sibling sibling(Origin origin, long counter, HybridTimestamp stamp, String value) {
        return new Sibling(new Dot(origin, counter), stamp, Bytes.utf8(value));
    }
}
