package dev.grapevine.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class SortedTreeTest {

    @Test
    void everyVersionBehavesAsASortedMapAndStaysAsItWas() {
        for (long seed = 0; seed < TestScale.seeds(100); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            SortedTree<Integer> tree = SortedTree.empty();
            TreeMap<Bytes, Integer> model = new TreeMap<>();
            List<SortedTree<Integer>> versions = new ArrayList<>();
            List<TreeMap<Bytes, Integer>> models = new ArrayList<>();
            for (int step = 0; step < 400; step++) {
                Bytes key = key(random.nextInt(60));
                if (random.nextInt(3) == 0) {
                    tree = tree.with(key, null);
                    model.remove(key);
                } else {
                    tree = tree.with(key, step);
                    model.put(key, step);
                }
                versions.add(tree);
                models.add(new TreeMap<>(model));
            }
            for (int i = 0; i < versions.size(); i++) {
                assertThat(asMap(versions.get(i), null)).as("seed %d", seed).isEqualTo(models.get(i));
                assertThat(versions.get(i).size()).isEqualTo(models.get(i).size());
            }
            Bytes from = key(random.nextInt(60));
            assertThat(asMap(tree, from)).as("seed %d", seed).isEqualTo(new TreeMap<>(model.tailMap(from)));
            assertThat(tree.get(from)).isEqualTo(model.get(from));
            assertThat(tree.entry(from)).isEqualTo(model.containsKey(from) ? Map.entry(from, model.get(from)) : null);
        }
    }

    @Test
    void keysInOrderMakeATreeOfFewLevels() {
        SortedTree<Integer> tree = SortedTree.empty();
        for (int i = 0; i < 10_000; i++) {
            tree = tree.with(key(i), i);
        }
        assertThat(balancedLevels(tree.root())).isLessThanOrEqualTo(5);
        for (int i = 0; i < 9_900; i++) {
            tree = tree.with(key(i), null);
        }
        assertThat(tree.size()).isEqualTo(100);
        assertThat(balancedLevels(tree.root())).isLessThanOrEqualTo(4);
    }

    @Test
    void overRandomChangesTheTreeStaysBalancedAndItsSumIsThatOfItsEntries() {
        for (long seed = 0; seed < TestScale.seeds(50); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            SortedTree<Integer> tree = SortedTree.summing(SortedTreeTest::hash);
            int keys = 1 + random.nextInt(300);
            for (int step = 0; step < 1000; step++) {
                boolean removal = random.nextInt(1000) < step;
                tree = tree.with(key(random.nextInt(keys)), removal ? null : Integer.valueOf(step));
                balancedLevels(tree.root());
                assertThat(tree.sum()).as("seed %d", seed).isEqualTo(sumOfEntries(tree));
            }
        }
    }

    @Test
    void theEntriesThatAreDueAreFoundWhateverHasChanged() {
        Measure<Integer> measure = new Measure<>() {
            @Override
            public long hash(Bytes key, Integer value) {
                return 0;
            }

            @Override
            public long due(Integer value) {
                return value % 10 == 0 ? Long.MAX_VALUE : value;
            }
        };
        for (long seed = 0; seed < TestScale.seeds(50); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            SortedTree<Integer> tree = SortedTree.summing(measure);
            int keys = 1 + random.nextInt(300);
            for (int step = 0; step < 1000; step++) {
                boolean removal = random.nextInt(1000) < step;
                tree = tree.with(key(random.nextInt(keys)), removal ? null : Integer.valueOf(random.nextInt(1000)));
                TreeMap<Bytes, Integer> due = asMap(tree, null);
                due.values().removeIf(value -> measure.due(value) == Long.MAX_VALUE);
                assertThat(tree.earliest())
                        .as("seed %d", seed)
                        .isEqualTo(due.values().stream()
                                .mapToLong(value -> value)
                                .min()
                                .orElse(Long.MAX_VALUE));
                int now = random.nextInt(1000);
                due.values().removeIf(value -> value > now);
                int most = random.nextInt(20);
                assertThat(tree.due(now, most))
                        .as("seed %d", seed)
                        .isEqualTo(due.entrySet().stream().limit(most).toList());
            }
        }
    }

    @Test
    void manyChangesAtOnceAreAsIfMadeOneByOne() {
        for (long seed = 0; seed < TestScale.seeds(2000); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            SortedTree<Integer> together = SortedTree.summing(SortedTreeTest::hash);
            SortedTree<Integer> oneByOne = together;
            for (int batch = 0; batch < 5; batch++) {
                TreeMap<Bytes, TreeChange<Integer>> changes = new TreeMap<>();
                int from = random.nextInt(500);
                int range = 1 + random.nextInt(500);
                boolean removals = random.nextBoolean();
                for (int i = random.nextInt(400); i >= 0; i--) {
                    Bytes key = key(from + random.nextInt(range));
                    Integer value = removals && random.nextInt(10) > 0 ? null : Integer.valueOf(i);
                    changes.put(key, new TreeChange<>(key, null, value));
                }
                together = together.withAll(List.copyOf(changes.values()));
                for (TreeChange<Integer> change : changes.values()) {
                    oneByOne = oneByOne.with(change.key(), change.after());
                }
                balancedLevels(together.root());
                assertThat(asMap(together, null)).as("seed %d", seed).isEqualTo(asMap(oneByOne, null));
                assertThat(together.sum()).as("seed %d", seed).isEqualTo(oneByOne.sum());
            }
        }
    }

    @Test
    void theChangesBetweenTwoVersionsAreTheKeysWhoseValuesDiffer() {
        for (long seed = 0; seed < TestScale.seeds(200); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            SortedTree<Integer> before = SortedTree.empty();
            for (int step = 0; step < 500; step++) {
                before = before.with(key(random.nextInt(400)), step);
            }
            SortedTree<Integer> after = before;
            for (int step = 0; step < random.nextInt(200); step++) {
                after = after.with(
                        key(random.nextInt(400)), random.nextInt(3) == 0 ? null : Integer.valueOf(-1 - step));
            }
            List<TreeChange<Integer>> expected = new ArrayList<>();
            for (int i = 0; i < 400; i++) {
                Integer was = before.get(key(i));
                Integer is = after.get(key(i));
                if (!Objects.equals(was, is)) {
                    expected.add(new TreeChange<>(key(i), was, is));
                }
            }
            assertThat(after.changesSince(before))
                    .toIterable()
                    .as("seed %d", seed)
                    .isEqualTo(expected);
        }
    }

    @Test
    void whatTwoVersionsShareIsNotLookedAtToFindTheirChanges() {
        SortedTree<Integer> before = SortedTree.empty();
        for (int i = 0; i < 100_000; i++) {
            before = before.with(key(i), i);
        }
        SortedTree<Integer> after = before;
        for (int i = 0; i < 100_000; i += 10_000) {
            after = after.with(key(i), -1).with(key(i + 5), null).with(Bytes.utf8(String.format("%05d+", i + 7)), i);
        }
        TreeDiffIterator<Integer> changes = new TreeDiffIterator<>(before.root(), after.root());
        assertThat(changes).toIterable().hasSize(30);
        assertThat(changes.visited()).isLessThan(30 * 2 * 20);
        assertThat(new TreeDiffIterator<>(after.root(), after.root()).visited()).isZero();
    }

    /**
     * Checks that all leaves of a tree are as deep, that no node but the top is narrow, and that each finds, counts and adds up what is
     * below it; gives the number of levels.
     */
    static int balancedLevels(TreeNode<?> root) {
        if (!root.isLeaf()) {
            assertThat(root.width()).isGreaterThan(1);
        }
        check(root);
        return root.height + 1;
    }

    private static void check(TreeNode<?> node) {
        assertThat(node.width()).isLessThanOrEqualTo(TreeNode.MAX_WIDTH);
        if (node.isLeaf()) {
            assertThat(node.size).isEqualTo(node.width());
            return;
        }
        int size = 0;
        long sum = 0;
        for (int i = 0; i < node.width(); i++) {
            TreeNode<?> child = node.child(i);
            assertThat(child.height).isEqualTo(node.height - 1);
            assertThat(child.width()).isGreaterThanOrEqualTo(TreeNode.MIN_WIDTH);
            for (int j = 0; j < child.width(); j++) {
                assertThat(node.childOf(child.key(j))).isEqualTo(i);
            }
            check(child);
            size += child.size;
            sum += child.sum;
        }
        assertThat(node.size).isEqualTo(size);
        assertThat(node.sum).isEqualTo(sum);
    }

    private static long sumOfEntries(SortedTree<Integer> tree) {
        long sum = 0;
        for (Iterator<Map.Entry<Bytes, Integer>> all = tree.iterator(null); all.hasNext(); ) {
            Map.Entry<Bytes, Integer> entry = all.next();
            sum += hash(entry.getKey(), entry.getValue());
        }
        return sum;
    }

    private static long hash(Bytes key, Integer value) {
        return ContentHash.of(key) * 31 + value;
    }

    private static TreeMap<Bytes, Integer> asMap(SortedTree<Integer> tree, Bytes from) {
        TreeMap<Bytes, Integer> map = new TreeMap<>();
        tree.iterator(from).forEachRemaining(entry -> {
            assertThat(map.isEmpty() || map.lastKey().compareTo(entry.getKey()) < 0)
                    .isTrue();
            map.put(entry.getKey(), entry.getValue());
        });
        return map;
    }

    private static Bytes key(int number) {
        return Bytes.utf8(String.format("%05d", number));
    }
}
