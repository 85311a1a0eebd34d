package dev.grapevine.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.simulation.Seeds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@NullMarked
@Tag("ci")
class TreeEditorTest {

    private static final Measure<Value> MEASURE = new Measure<>() {
        @Override
        public long hash(Bytes key, Value value) {
            return ContentHash.of(key) * 31 + value.id();
        }

        @Override
        public long weight(int keyLength, Value value) {
            return keyLength + value.id() % 100L;
        }

        @Override
        public long due(Value value) {
            return value.due();
        }
    };

    private static final SortedTree<Value> EMPTY = SortedTree.summing(MEASURE);

    private record Value(int id, long due) {}

    private record Version(SortedTree<Value> tree, NavigableMap<Bytes, Value> model) {}

    @Test
    @Tag("full")
    void everyVersionMatchesASortedMapWhateverIsEditedLater() {
        Seeds.run("TreeEditorTest", 120, seed -> {
            Workload workload = new Workload(seed);
            List<Version> versions = new ArrayList<>(List.of(workload.version()));
            for (int batch = 0; batch < 20; batch++) {
                if (workload.random.nextInt(10) == 0) {
                    workload.resetTo(versions.get(workload.random.nextInt(versions.size())));
                }
                for (int i = workload.random.nextInt(4); i >= 0; i--) {
                    workload.edit();
                }
                versions.add(workload.version());
            }
            for (Version version : versions) {
                assertStructure(version.tree().root(), true);
                assertContent(version, workload.random);
                assertChanges(versions.get(workload.random.nextInt(versions.size())), version);
            }
        });
    }

    @Test
    void readersSeeEachVersionUnchangedWhileTheEditorContinues() throws Exception {
        Workload workload = new Workload(1);
        AtomicReference<Version> latest = new AtomicReference<>(workload.version());
        AtomicInteger reads = new AtomicInteger();
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        ExecutorService threads = Executors.newFixedThreadPool(2);
        Runnable reader = () -> {
            for (SplittableRandom random = new SplittableRandom(2); !done.isDone(); reads.incrementAndGet()) {
                assertContent(latest.getOpaque(), random); // no ordering beyond that of the final fields
            }
        };
        List<Future<?>> readers = List.of(threads.submit(reader), threads.submit(reader));
        try {
            int count = TestScale.size(100, 1000);
            for (int i = 0;
                    (i < count || reads.get() < count) && readers.stream().noneMatch(Future::isDone);
                    i++) {
                workload.edit();
                latest.setOpaque(workload.version());
            }
        } finally {
            done.complete(true);
            threads.shutdown();
        }
        for (Future<?> each : readers) {
            each.get(1, TimeUnit.MINUTES);
        }
    }

    @Test
    void aVersionIsReusedUntilAnEntryChanges() {
        SortedTree<Value> tree = sorted(100);
        TreeEditor<Value> editor = tree.edit();

        editor.put(key(1), tree.get(key(1)));
        editor.put(key(100), null);
        assertThat(editor.version()).isSameAs(tree);

        editor.put(key(1), null);
        assertThat(editor.version()).isNotSameAs(tree).isSameAs(editor.version());
    }

    @Test
    void keysInOrderFillTheLeaves() {
        TreeEditor<Value> editor = EMPTY.edit();
        IntStream.range(0, 10_000).forEach(i -> editor.put(key(i), new Value(i, i)));

        assertThat(leaves(editor.version().root())).isEqualTo(10_000 / 25);
        assertThat(leaves(sorted(10_000).root())).isBetween(10_000 / 32, 10_000 / 31);
    }

    @Test
    void removingARangeDoesNotVisitItsEntries() {
        AtomicInteger hashed = new AtomicInteger();
        SortedTree<Value> tree = SortedTree.<Value>summing((key, value) -> hashed.incrementAndGet())
                .withAll(inserts(20_000));

        for (int from : new int[] {0, 3, 35, 1021}) {
            hashed.set(0);
            assertThat(tree.without(from, 19_990).size()).isEqualTo(from + 10);
            assertThat(hashed.get()).isLessThan(200);
        }
    }

    @Test
    void locatingReadsTheEntryOfEachKey() {
        List<Integer> read = new ArrayList<>();
        TreeEditor<Value> editor = SortedTree.summing(new Measure<Value>() {
                    @Override
                    public long hash(Bytes key, Value value) {
                        return 0;
                    }

                    @Override
                    public long weight(int keyLength, Value value) {
                        read.add(value.id());
                        return 0;
                    }
                })
                .withAll(inserts(TreePrefetcher.MIN_ENTRIES))
                .edit();
        List<Integer> wanted = new SplittableRandom(1)
                .ints(100, 0, TreePrefetcher.MIN_ENTRIES)
                .boxed()
                .toList();
        read.clear();

        editor.locate(wanted.stream().map(TreeEditorTest::key).toList());
        assertThat(read).isEqualTo(wanted);

        editor.locate(List.of(Bytes.EMPTY, key(999_999), Bytes.utf8("z"), Bytes.utf8(key(7).utf8() + "+")));
        assertThat(read).hasSize(104);
    }

    /** Makes the same random edits in an editor and in a sorted map. */
    private static final class Workload {
        final SplittableRandom random;
        private final TreeEditor<Value> editor = EMPTY.edit();
        private final int keys;
        private final int dueTimes;
        private NavigableMap<Bytes, Value> model = new TreeMap<>();
        private int written;

        Workload(long seed) {
            this.random = new SplittableRandom(seed);
            this.keys = new int[] {50, 3000, 500, 6000}[(int) (seed % 4)];
            this.dueTimes = new int[] {1, 100_000, 5}[(int) (seed % 3)];
        }

        Version version() {
            return new Version(editor.version(), new TreeMap<>(model));
        }

        void resetTo(Version version) {
            edit();
            editor.reset(version.tree());
            model = new TreeMap<>(version.model());
        }

        void edit() {
            int count = 1 + random.nextInt(1 + random.nextInt(keys / 2));
            int first = random.nextInt(keys);
            int removals = new int[] {0, 0, 0, 2, 50, 100}[random.nextInt(6)];
            switch (random.nextInt(7)) {
                case 0 -> removeRange();
                case 1 -> IntStream.range(0, count).forEach(i -> put(first + i, removals));
                case 2 -> IntStream.range(0, Math.min(count, first)).forEach(i -> put(first - i, removals));
                case 3 -> putAll(first, count, removals);
                case 4 -> putAll(Math.max(0, last() - random.nextInt(3)), count, removals);
                default -> IntStream.range(0, count).forEach(i -> put(random.nextInt(keys), removals));
            }
        }

        private int last() {
            return model.isEmpty() ? 0 : Integer.parseInt(model.lastKey().utf8().substring(4, 10)) % (2 * keys);
        }

        private void put(int number, int removals) {
            Bytes key = key(number);
            if (random.nextBoolean()) {
                assertThat(editor.get(key)).isSameAs(model.get(key));
            }
            for (int i = random.nextInt(10) == 0 ? 2 : 1; i > 0; i--) {
                editor.put(key, written(key, removals));
            }
            assertThat(editor.get(key)).isSameAs(model.get(key));
        }

        private void putAll(int first, int count, int removals) {
            List<TreeChange<Value>> changes = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                Bytes key = key(Math.max(0, first + i - (random.nextInt(200) == 0 ? 1 + random.nextInt(2) : 0)));
                changes.add(new TreeChange<>(key, null, written(key, removals)));
            }
            editor.putAll(changes);
        }

        private @Nullable Value written(Bytes key, int removals) {
            long due = random.nextInt(4) == 0 ? Long.MAX_VALUE : random.nextInt(dueTimes);
            Value value = random.nextInt(100) < removals ? null : new Value(written++, due);
            return model.compute(key, (same, before) -> value);
        }

        private void removeRange() {
            int from = random.nextInt(3) == 0 ? 0 : random.nextInt(model.size() + 1);
            int to = random.nextInt(4) == 0 ? model.size() : random.nextInt(from, model.size() + 1);
            editor.removeRange(from, to);
            new ArrayList<>(model.keySet()).subList(from, to).forEach(model::remove);
        }
    }

    private static void assertContent(Version version, SplittableRandom random) {
        SortedTree<Value> tree = version.tree();
        List<Map.Entry<Bytes, Value>> expected = List.copyOf(version.model().entrySet());
        List<Map.Entry<Bytes, Value>> actual = new ArrayList<>();
        tree.iterator(null).forEachRemaining(actual::add);
        assertThat(actual).isEqualTo(expected);
        assertThat(tree.size()).isEqualTo(expected.size());
        assertThat(expected.stream().filter(entry -> !entry.getValue().equals(tree.get(entry.getKey()))))
                .isEmpty();

        int from = random.nextInt(expected.size() + 1);
        int to = random.nextInt(from, expected.size() + 1);
        assertThat(tree.sum(from, to))
                .isEqualTo(expected.subList(from, to).stream()
                        .mapToLong(entry -> MEASURE.hash(entry.getKey(), entry.getValue()))
                        .sum());

        long time = random.nextInt(1 << random.nextInt(17));
        assertThat(tree.due(time, 50))
                .isEqualTo(expected.stream()
                        .filter(entry -> entry.getValue().due() <= time)
                        .limit(50)
                        .toList());
    }

    private static void assertChanges(Version before, Version after) {
        TreeSet<Bytes> keys = new TreeSet<>(before.model().navigableKeySet());
        keys.addAll(after.model().keySet());
        List<TreeChange<Value>> actual = new ArrayList<>();
        after.tree().changesSince(before.tree()).forEachRemaining(actual::add);
        assertThat(actual)
                .isEqualTo(keys.stream()
                        .map(key -> new TreeChange<>(
                                key, before.model().get(key), after.model().get(key)))
                        .filter(change ->
                                change.before() == null || !change.before().equals(change.after()))
                        .toList());
    }

    /** Checks the widths, heights, separators and aggregates of a subtree, and returns its greatest key. */
    private static byte[] assertStructure(TreeNode<Value> node, boolean isRoot) {
        assertThat(node.width()).isBetween(isRoot ? node.isLeaf() ? 0 : 2 : TreeNode.MIN_WIDTH, TreeNode.MAX_WIDTH);
        long[] expected = {0, 0, 0, Long.MAX_VALUE};
        byte[] greatest = {};
        for (int i = 0; i < node.width(); i++) {
            boolean isInOrder = Arrays.compareUnsigned(greatest, node.key(i)) < 0 && node.indexOf(node.key(i), 0) == i;
            assertThat(isInOrder).isTrue();
            greatest = node.key(i);
            if (!node.isLeaf()) {
                assertThat(node.child(i).height).isEqualTo(node.height - 1);
                assertThat(Arrays.compareUnsigned(node.key(i), node.child(i).key(0)))
                        .isNotPositive();
                greatest = assertStructure(node.child(i), false);
            }
            expected[0] += node.size(i);
            expected[1] += node.sum(i, MEASURE);
            expected[2] += node.weight(i, MEASURE);
            expected[3] = Math.min(expected[3], node.due(i, MEASURE));
        }
        assertThat(new long[] {node.size, node.sum, node.weight, node.earliest}).isEqualTo(expected);
        return greatest;
    }

    private static int leaves(TreeNode<Value> node) {
        return node.isLeaf()
                ? 1
                : IntStream.range(0, node.width())
                        .map(i -> leaves(node.child(i)))
                        .sum();
    }

    private static SortedTree<Value> sorted(int count) {
        return EMPTY.withAll(inserts(count));
    }

    private static List<TreeChange<Value>> inserts(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new TreeChange<>(key(i), null, new Value(i, i)))
                .toList();
    }

    /** Returns keys of several lengths that order like their numbers. Some are slices of a larger array. */
    private static Bytes key(int number) {
        String text = "key-" + Integer.toString(1_000_000 + number).substring(1) + "x".repeat(number % 11);
        return number % 5 == 0 ? Bytes.utf8("-" + text).slice(1, text.length()) : Bytes.utf8(text);
    }
}
