package dev.grapevine.crdt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SortedTreeRangesTest {

    @Test
    void placesSumsAndWhatIsLeftWithoutARangeAreThoseOfTheListOfEntries() {
        for (long seed = 0; seed < 300; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            SortedTree<Integer> tree = SortedTree.summing((key, value) -> value * 0x9e3779b97f4a7c15L);
            for (int i = random.nextInt(1 << random.nextInt(10)); i >= 0; i--) {
                tree = tree.with(key(random.nextInt(2000)), random.nextInt());
            }
            List<Map.Entry<Bytes, Integer>> all = entries(tree);
            int from = random.nextInt(all.size() + 1);
            int to = from + random.nextInt(all.size() - from + 1);
            List<Map.Entry<Bytes, Integer>> within = all.subList(from, to);
            assertThat(tree.sum(from, to))
                    .as("seed %d", seed)
                    .isEqualTo(within.stream()
                            .mapToLong(entry -> entry.getValue() * 0x9e3779b97f4a7c15L)
                            .sum());
            if (from < all.size()) {
                assertThat(Map.entry(tree.at(from).getKey(), tree.at(from).getValue()))
                        .as("seed %d", seed)
                        .isEqualTo(all.get(from));
                assertThat(tree.indexOf(all.get(from).getKey())).isEqualTo(from);
            }
            Bytes key = key(random.nextInt(2000));
            assertThat((long) tree.indexOf(key))
                    .as("seed %d", seed)
                    .isEqualTo(all.stream()
                            .filter(entry -> entry.getKey().compareTo(key) < 0)
                            .count());

            SortedTree<Integer> rest = tree.without(from, to);
            within.clear();
            assertThat(entries(rest)).as("seed %d", seed).isEqualTo(all);
            assertThat(rest.sum()).isEqualTo(rest.sum(0, rest.size()));
            SortedTreeTest.balancedLevels(rest.root());
        }
    }

    @Test
    void aPlaceBeyondTheEndIsRefused() {
        assertThatThrownBy(() -> SortedTree.empty().at(0)).isInstanceOf(IndexOutOfBoundsException.class);
    }

    private static Bytes key(int number) {
        return Bytes.utf8("k" + number);
    }

    private static List<Map.Entry<Bytes, Integer>> entries(SortedTree<Integer> tree) {
        List<Map.Entry<Bytes, Integer>> entries = new ArrayList<>();
        tree.iterator(null).forEachRemaining(entry -> entries.add(Map.entry(entry.getKey(), entry.getValue())));
        return entries;
    }
}
