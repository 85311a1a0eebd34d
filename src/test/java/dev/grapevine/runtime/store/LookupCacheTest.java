package dev.grapevine.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LookupCacheTest {

    private static final Origin WRITER = new Origin(new MemberId(1, 0), 1);
    private static final int KEYS = 10_000;

    private final StoreView view = new StoreView();
    private SortedTree<Siblings> entries = SortedTree.empty();
    private long writes;

    private static Bytes key(int number) {
        return Bytes.utf8("key-" + number);
    }

    private Sibling write() {
        return new Sibling(new Dot(WRITER, ++writes), new HybridTimestamp(writes, 0), Bytes.EMPTY);
    }

    /** One step changes some keys: writes them, or removes them. */
    private void step(boolean isRemoval, Bytes... keys) {
        List<Effect> changes = new ArrayList<>();
        for (Bytes key : keys) {
            Sibling written = isRemoval ? null : write();
            entries = entries.with(key, written);
            changes.add(changed(key, written));
        }
        view.changed(entries, changes, woken -> {});
    }

    private void fill(int count, IntFunction<Bytes> keys) {
        SortedTree<Siblings> before = entries;
        for (int i = 0; i < count; i++) {
            entries = entries.with(keys.apply(i), write());
        }
        view.changed(entries, List.of(new Effect.StateMerged("s", before, entries, WRITER)), woken -> {});
    }

    @Test
    void readersSeeWhatTheTreeHoldsWhateverChanges() {
        SplittableRandom random = new SplittableRandom(1);
        fill(KEYS, LookupCacheTest::key);
        for (int i = 0; i < 50_000; i++) {
            Bytes key = key(random.nextInt(2 * KEYS));
            int what = random.nextInt(50_000);
            if (what == 0) {
                fill(10, any -> key(random.nextInt(KEYS)));
            } else if (what < 10_000) {
                step(random.nextBoolean(), key, key(random.nextInt(2 * KEYS)));
            }
            assertThat(view.get(key)).isSameAs(entries.get(key));
            assertThat(view.get(key)).as("again").isSameAs(entries.get(key));
        }
        assertThat(view.lookups().size()).isGreaterThan(KEYS);
    }

    @Test
    void whatIsReadWhileTheStoreChangesIsNotRemembered() {
        AtomicReference<SortedTree<Siblings>> shown = new AtomicReference<>();
        LookupCache cache = new LookupCache(shown::get);
        Sibling before = write();
        Sibling after = write();
        shown.set(entries.with(key(1), before).with(key(2), before));
        assertThat(cache.get(key(1))).isSameAs(before);
        cache.beforeChange(List.of(changed(key(1), after), changed(key(2), after)));
        assertThat(cache.get(key(1))).as("remembered before").isSameAs(before);
        assertThat(cache.get(key(2))).as("read for the first time").isSameAs(before);
        shown.set(entries.with(key(1), after).with(key(2), after));
        assertThat(cache.get(key(1))).isSameAs(after);
        assertThat(cache.get(key(2))).isSameAs(after);
        cache.afterChange();
        assertThat(cache.get(key(2))).isSameAs(after);
    }

    @Test
    void theTableStaysSmallInAFullHeap() {
        int keys = 40_000;
        fill(keys, LookupCacheTest::key);
        LookupCache roomy = new LookupCache(() -> entries, () -> Long.MAX_VALUE);
        LookupCache tight = new LookupCache(() -> entries, () -> 0);

        for (int i = 0; i < 2 * keys; i++) {
            assertThat(tight.get(key(i % keys))).isSameAs(roomy.get(key(i % keys)));
        }

        assertThat(roomy.size()).isGreaterThan(keys);
        assertThat(tight.size()).isLessThan(keys);
    }

    private static Effect changed(Bytes key, @Nullable Sibling written) {
        return new Effect.StoreChanged("s", key, written == null ? null : written.value(), WRITER);
    }

    @Test
    void keysOfTheSameHashAreReadAsWell() {
        IntFunction<Bytes> twins = number -> {
            StringBuilder text = new StringBuilder();
            for (int bit = 0; bit < 14; bit++) {
                text.append((number >> bit & 1) == 0 ? "Aa" : "BB");
            }
            return Bytes.utf8(text.toString());
        };
        fill(KEYS, twins);
        assertThat(twins.apply(0).hashCode()).isEqualTo(twins.apply(KEYS - 1).hashCode());
        for (int i = 0; i < KEYS; i++) {
            assertThat(view.get(twins.apply(i))).isSameAs(entries.get(twins.apply(i)));
        }
        assertThat(view.lookups().size()).as("most are not remembered").isLessThan(KEYS);
    }

    @Test
    void keysThatHaveGoneTakeNoRoomForLong() {
        fill(KEYS, LookupCacheTest::key);
        for (int i = 0; i < 8 * KEYS; i++) {
            view.get(key(i));
            step(true, key(i));
            step(false, key(i + KEYS));
            assertThat(view.lookups().size()).isLessThanOrEqualTo(4 * KEYS);
        }
        while (entries.size() > 0) {
            step(true, entries.iterator(null).next().getKey());
        }
        assertThat(view.lookups().size()).as("of a store that is empty").isLessThan(100);
    }

    @Test
    @Tag("full")
    void noReaderFindsAnOldValueAfterANewOne() throws Exception {
        int keys = 500; // enough for the table to grow while they are read
        fill(keys, LookupCacheTest::key);
        long last = writes + 200_000;
        ExecutorService readers = Executors.newFixedThreadPool(2);
        try {
            List<Future<Long>> reads = new ArrayList<>();
            for (int reader = 0; reader < 2; reader++) {
                SplittableRandom random = new SplittableRandom(reader);
                reads.add(readers.submit(() -> goesBack(random, new long[keys], last)));
            }
            SplittableRandom random = new SplittableRandom(3);
            while (writes < last) {
                if (random.nextInt(2_000) == 0) {
                    fill(1, any -> key(random.nextInt(keys))); // nothing is remembered any more
                } else {
                    step(false, key(random.nextInt(keys)));
                }
            }
            for (Future<Long> read : reads) {
                assertThat(read.get()).as("by how many writes it went back").isZero();
            }
        } finally {
            readers.shutdownNow();
        }
    }

    /** Reads until a write is shown, by turns what is remembered and the store itself. */
    private long goesBack(SplittableRandom random, long[] seen, long last) {
        for (long latest = 0; latest < last; ) {
            int number = random.nextInt(seen.length);
            long read = view.get(key(number)).winner().dot().counter();
            long shown = view.entries().get(key(number)).winner().dot().counter();
            if (read < seen[number] || shown < read) {
                return Math.max(seen[number] - read, read - shown);
            }
            seen[number] = shown;
            latest = Math.max(latest, shown);
        }
        return 0;
    }
}
