package dev.grapevine.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.runtime.store.StoreView.Change;
import dev.grapevine.runtime.store.StoreViewTest.Core;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Subscription;
import reactor.core.Disposable;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

@NullMarked
class WatcherIndexTest {

    /** Random steps write the keys k0 to k15. */
    private static final List<KeyRange> RANGES = List.of(
            key("k1"), key("k12"), key("k"), prefix("k"), prefix("k1"), prefix("k12"), prefix("k2"), prefix("k10x"));

    private final Core core = new Core();
    private int wakeUps;
    private final Scheduler counting = Schedulers.fromExecutor(task -> {
        wakeUps++;
        task.run();
    });

    private static KeyRange key(String key) {
        return KeyRange.key(Bytes.utf8(key));
    }

    private static KeyRange prefix(String prefix) {
        return KeyRange.prefix(Bytes.utf8(prefix));
    }

    private static boolean contains(KeyRange range, Bytes key) {
        return range.isPrefix() ? key.startsWith(range.start()) : key.equals(range.start());
    }

    private static Flux<Change> changes(Core source, KeyRange range) {
        return source.view().changes(range, false, Schedulers.immediate());
    }

    private void watchKeysAndPrefixes(int count) {
        for (int i = 0; i < count; i++) {
            core.view().changes(key(i + "/a"), false, counting).subscribe();
            core.view().changes(prefix(i + "/"), false, counting).subscribe();
        }
    }

    private int wakeUpsOf(Runnable step) {
        wakeUps = 0;
        step.run();
        core.show();
        return wakeUps;
    }

    @Test
    void aWriteWakesOnlyTheWatchersOfItsKeyAndPrefixes() {
        watchKeysAndPrefixes(1_000);

        assertThat(wakeUpsOf(() -> core.put("7", "7x", "other"))).isZero();
        assertThat(wakeUpsOf(() -> core.put("7/b"))).isEqualTo(1);
        assertThat(wakeUpsOf(() -> core.put("7/a", "7/a", "7/b"))).isEqualTo(2);
        assertThat(wakeUpsOf(() -> core.remove("7/a", 1))).isEqualTo(2);
    }

    /** The second transfer changes more keys than there are watchers. */
    @ParameterizedTest
    @ValueSource(ints = {1, 1_000})
    void aStateTransferWakesOnlyTheWatchersOfTheKeysThatDiffer(int otherKeys) {
        wakeUpsOf(() -> core.put("7/a", "8/a", "9/a"));
        watchKeysAndPrefixes(100);

        assertThat(wakeUpsOf(() -> core.fill(8, () -> {
                    IntStream.range(0, otherKeys).forEach(i -> core.put("!" + i));
                    core.put("7/b");
                    core.remove("8/a", 8);
                })))
                .isEqualTo(3);
    }

    @Test
    void aSlowWatcherOfAPrefixReceivesTheLatestOfEachKeyInTheOrderOfFirstChange() {
        StepVerifier.create(changes(core, prefix("a")).map(StoreViewTest::tell), 1)
                .then(() -> wakeUpsOf(() -> core.put("ax")))
                .expectNext("ax1")
                .then(() -> wakeUpsOf(() -> core.put("az", "b")))
                .then(() -> wakeUpsOf(() -> core.fill(8, () -> core.put("b"))))
                .then(() -> wakeUpsOf(() -> core.put("ay", "az", "aw")))
                .thenRequest(9)
                .expectNext("az6", "ay5", "aw7")
                .then(core.views::complete)
                .verifyComplete();
    }

    @Test
    void aViewIsReleasedWhenItsLastWatcherCancels() {
        Set<StoreView> retained = new HashSet<>();
        StoreView view = new StoreView(retained);
        List<Disposable> watchers = Stream.of(KeyRange.ALL, key("a"), key("a"), key(""), prefix("a"))
                .map(range -> view.changes(range, false, counting).subscribe())
                .toList();

        for (Disposable watcher : watchers) {
            assertThat(retained).containsExactly(view);
            watcher.dispose();
        }
        assertThat(retained).isEmpty();
    }

    @Test
    void aWatcherHoldsExactlyTheEntriesOfItsBinaryPrefix() {
        for (int seed = 0; seed < TestScale.seeds(20); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            SortedTree<Siblings> all = SortedTree.empty();
            for (int i = 0; i < 2_000; i++) {
                all = all.with(randomBytes(random, 8), core.write(1));
            }
            for (int i = 0; i < 20; i++) {
                KeyRange range = KeyRange.prefix(randomBytes(random, 4));
                List<Bytes> expected =
                        keys(all).stream().filter(key -> contains(range, key)).toList();

                assertThat(keys(range.slice(all))).as("seed %d", seed).isEqualTo(expected);
            }
        }
    }

    private static Bytes randomBytes(SplittableRandom random, int maxLength) {
        byte[] alphabet = {0, 0x7F, (byte) 0x80, (byte) 0xFF};
        byte[] bytes = new byte[random.nextInt(maxLength + 1)];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = alphabet[random.nextInt(alphabet.length)];
        }
        return Bytes.wrap(bytes);
    }

    private static List<Bytes> keys(SortedTree<Siblings> tree) {
        List<Bytes> keys = new ArrayList<>();
        tree.iterator(null).forEachRemaining(entry -> keys.add(entry.getKey()));
        return keys;
    }

    @Test
    void aRangeEmitsTheSameAsTheFilteredWholeStream() {
        for (int seed = 0; seed < TestScale.seeds(300); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Core source = randomSource(seed);
            Map<String, Siblings> earlier = new HashMap<>();
            StoreViewTest.randomStep(source, random, earlier);
            boolean includeSiblings = random.nextBoolean();
            List<Change> whole = new ArrayList<>();
            source.view()
                    .changes(KeyRange.ALL, includeSiblings, Schedulers.immediate())
                    .subscribe(whole::add);
            Map<KeyRange, List<Change>> parts = new HashMap<>();
            for (KeyRange range : RANGES) {
                List<Change> part = new ArrayList<>();
                parts.put(range, part);
                source.view()
                        .changes(range, includeSiblings, Schedulers.immediate())
                        .subscribe(part::add);
            }
            for (int i = 0; i < 40; i++) {
                StoreViewTest.randomStep(source, random, earlier);
            }
            for (KeyRange range : RANGES) {
                assertThat(parts.get(range))
                        .as("seed %d, %s", seed, range.start().utf8())
                        .isEqualTo(whole.stream()
                                .filter(change -> contains(range, change.key()))
                                .toList());
            }
        }
    }

    /** Every other source has too many keys under "k" and "k1" for a slice to copy them. */
    private static Core randomSource(int seed) {
        Core source = new Core();
        IntStream.range(0, seed % 2 * 70).forEach(i -> source.put("j" + i, "k1-" + i, "l" + i));
        source.show();
        return source;
    }

    @Test
    void aSlowWatcherOfARangeConvergesWithoutStaleOrRepeatedChanges() {
        for (int seed = 0; seed < TestScale.seeds(300); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Core source = randomSource(seed);
            Map<String, Siblings> earlier = new HashMap<>();
            List<SlowWatcher> watchers = RANGES.stream()
                    .map(range -> changes(source, range).subscribeWith(new SlowWatcher(source.view(), range)))
                    .toList();
            for (int i = 0; i < 40; i++) {
                StoreViewTest.randomStep(source, random, earlier);
                watchers.get(random.nextInt(watchers.size())).request(1L << random.nextInt(7));
            }
            for (SlowWatcher watcher : watchers) {
                watcher.requestUnbounded();
                Map<String, String> expected = source.shown();
                expected.keySet().removeIf(key -> !contains(watcher.range, Bytes.utf8(key)));

                assertThat(watcher.wrong).as("seed %d", seed).isEmpty();
                assertThat(watcher.seen).as("seed %d", seed).isEqualTo(expected);
            }
        }
    }

    private static final class SlowWatcher extends BaseSubscriber<Change> {
        final StoreView view;
        final KeyRange range;
        final Map<String, String> seen = new TreeMap<>();
        final List<String> wrong = new ArrayList<>();

        SlowWatcher(StoreView view, KeyRange range) {
            this.view = view;
            this.range = range;
        }

        @Override
        protected void hookOnSubscribe(Subscription subscription) {
            // The test requests.
        }

        @Override
        protected void hookOnNext(Change change) {
            String key = change.key().utf8();
            Bytes bytes = change.value();
            String value = bytes == null ? null : bytes.utf8();
            String before = value == null ? seen.remove(key) : seen.put(key, value);
            if (Objects.equals(before, value) || !Objects.equals(bytes, Core.value(view.get(change.key())))) {
                wrong.add(StoreViewTest.tell(change));
            }
        }
    }
}
