package dev.grapevine.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Comparator;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** A search by heads finds what a search among the keys does. */
class KeyHeadsTest {

    private static final Comparator<byte[]> ORDER = Arrays::compareUnsigned;
    private static final byte[] LETTERS = {0, 0, 1, 'a', 127, -128, -1};

    /** Keys that begin alike, some of them for longer than heads can say, and that end with zeros or within their heads. */
    private static byte[] key(SplittableRandom random, int alike) {
        byte[] key = new byte[random.nextInt(alike, alike + 12)];
        for (int i = alike; i < key.length; i++) {
            key[i] = LETTERS[random.nextInt(LETTERS.length)];
        }
        return key;
    }

    @Test
    void aSearchFindsWhatABinarySearchAmongTheKeysDoes() {
        int found = 0;
        for (int seed = 0; seed < 3_000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            int alike = new int[] {0, 3, 130}[seed % 3];
            TreeSet<byte[]> set = new TreeSet<>(ORDER);
            for (int i = random.nextInt(1, 20); i > 0; i--) {
                set.add(key(random, alike));
            }
            byte[][] keys = set.toArray(byte[][]::new);
            byte[] heads = KeyHeads.of(keys, keys.length);
            for (int i = 0; i < 40; i++) {
                byte[] wanted = i < keys.length ? keys[i] : key(random, random.nextInt(5) == 0 ? 0 : alike);
                int from = i < keys.length ? random.nextInt(i + 1) : 0;
                int index = KeyHeads.indexOf(heads, keys, keys.length, wanted, from);
                assertThat(index)
                        .as("seed %d, %s from %d", seed, Arrays.toString(wanted), from)
                        .isEqualTo(Arrays.binarySearch(keys, from, keys.length, wanted, ORDER));
                if (index < 0) {
                    byte[][] more = Arrays.copyOf(keys, keys.length + 1);
                    int at = -index - 1;
                    System.arraycopy(keys, at, more, at + 1, keys.length - at);
                    more[at] = wanted;
                    byte[] grown = KeyHeads.insert(KeyHeads.copyOf(heads, more.length), more, more.length, at);
                    for (int j = 0; j < more.length; j++) {
                        assertThat(KeyHeads.indexOf(grown, more, more.length, more[j], 0))
                                .isEqualTo(j);
                    }
                } else {
                    found++;
                }
            }
        }
        assertThat(found).isGreaterThan(10_000);
    }
}
