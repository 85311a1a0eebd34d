package dev.grapevine.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.cache.SharedCache.Event;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

/** What is evicted where and when, in virtual time. */
class SharedCacheTest {

    private static final Duration AT_ONCE = Duration.ofMillis(20);
    private static final Duration LATER = Duration.ofSeconds(3);

    /** Text that begins with an exclamation mark cannot be written, and with a question mark not be read. */
    private static final Codec<String> KEYS = new Codec<>() {
        @Override
        public String name() {
            return "odd";
        }

        @Override
        public Bytes encode(String key) {
            return refused(key, '!', Bytes.utf8(key));
        }

        @Override
        public String decode(Bytes bytes) {
            return refused(bytes.utf8(), '?', bytes.utf8());
        }

        private <T> T refused(String key, char first, T result) {
            if (key.charAt(0) == first) {
                throw new IllegalArgumentException(key);
            }
            return result;
        }
    };

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).seed(7).start();
    private final List<List<String>> evicted = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    private final Map<Integer, SharedCache<String>> caches = new HashMap<>();
    private final Map<Integer, List<Long>> before = new HashMap<>();

    SharedCacheTest() {
        cluster.onStart((index, grapevine) -> caches.put(index, register(grapevine, evicted.get(index))));
        cluster.awaitMembership(Duration.ofSeconds(15));
        cluster.advance(Duration.ofSeconds(5));
        evicted.forEach(List::clear); // those who meet for the first time may have missed something
        caches.forEach((index, cache) -> before.put(index, counts(cache)));
    }

    private SharedCache<String> register(Grapevine grapevine, List<String> journal) {
        return new SharedCaches(grapevine, cluster.scheduler())
                .registerTracked("prices", KEYS, key -> evict(journal, key), () -> journal.add("all"));
    }

    private static List<Long> counts(SharedCache<?> cache) {
        return Stream.of(Event.values()).map(cache::count).toList();
    }

    /** Since the members have met: what was sent, received, cleared, and failed. */
    private void assertCounts(int index, long... expected) {
        List<Long> now = counts(caches.get(index));
        assertThat(IntStream.range(0, expected.length)
                        .mapToLong(event -> now.get(event) - before.get(index).get(event)))
                .containsExactly(LongStream.of(expected).boxed().toArray(Long[]::new));
    }

    private static void evict(List<String> journal, String key) {
        journal.add(key);
        if (key.equals("stubborn")) {
            throw new IllegalStateException("The cache is closed");
        }
    }

    @Test
    void aKeyIsEvictedEverywhereAtOnceAndOnlyOnce() {
        caches.get(0).evict("apple");
        assertThat(evicted).containsExactly(List.of("apple"), List.of(), List.of());

        cluster.advance(AT_ONCE);
        assertThat(evicted).containsOnly(List.of("apple"));

        cluster.advance(Duration.ofMinutes(1));
        assertThat(evicted).containsOnly(List.of("apple"));
        assertCounts(0, 1, 0, 0, 0);
        assertCounts(1, 0, 1, 0, 0);
    }

    @Test
    void clearingClearsEverywhere() {
        caches.get(2).clear();
        cluster.advance(AT_ONCE);
        assertThat(evicted).containsOnly(List.of("all"));
        assertCounts(0, 0, 1, 1, 0);
        assertCounts(2, 1, 0, 0, 0);
    }

    @Test
    void aCacheThatIsMadeAnewTakesThePlaceOfTheClosedOne() {
        List<String> old = new ArrayList<>();
        List<String> next = new ArrayList<>();
        SharedCaches shared = new SharedCaches(cluster.node(1), cluster.scheduler());
        shared.registerTracked("stock", KEYS, old::add, () -> {}).close();
        shared.registerTracked("stock", KEYS, next::add, () -> {});
        assertThat(shared.all()).hasSize(1);
        SharedCache<String> there = new SharedCaches(cluster.node(0), cluster.scheduler())
                .registerTracked("stock", KEYS, key -> {}, () -> {});
        cluster.advance(LATER);

        there.evict("apple");
        cluster.advance(AT_ONCE);

        assertThat(old).isEmpty();
        assertThat(next).containsExactly("apple");
    }

    @Test
    void aBurstIsToldInTwoMessagesEachKeyOnce() {
        List<List<String>> told = new ArrayList<>();
        cluster.node(1)
                .topic("grapevine.cache.prices", Eviction.CODEC)
                .messages()
                .map(Message::value)
                .subscribe(it ->
                        told.add(it.keys().named().stream().map(Bytes::utf8).toList()));
        List.of("a", "b", "c", "b", "c").forEach(key -> caches.get(0).evict(key));
        cluster.advance(AT_ONCE);
        assertThat(told).containsExactly(List.of("a"), List.of("b", "c"));
    }

    @Test
    void thousandsOfEvictionMessagesInABurstDoNotClearTheCache() {
        Flux<Eviction> burst =
                Flux.range(0, 9_000).map(key -> EvictionTest.eviction(EvictionKeys.of(Bytes.utf8("key " + key))));
        cluster.await(
                cluster.node(0).topic("grapevine.cache.prices", Eviction.CODEC).publishAll(burst), LATER);
        cluster.advance(Duration.ofMillis(500));

        assertCounts(1, 0, 9_000, 0, 0);
    }

    @Test
    void tooManyKeysAtATimeClearTheCache() {
        IntStream.rangeClosed(0, EvictionKeys.MAX_KEYS + 1)
                .forEach(key -> caches.get(0).evictElsewhere("key " + key));
        cluster.advance(AT_ONCE);
        assertThat(evicted.get(1)).containsExactly("key 0", "all");

        cluster.advance(LATER);
        assertThat(evicted.get(0)).isEmpty();
        assertThat(evicted.get(1)).containsExactly("key 0", "all");
    }

    @Test
    void aKeyThatCannotBeWrittenClearsTheOthers() {
        caches.get(0).evict("!");
        cluster.advance(AT_ONCE);
        assertThat(evicted).containsExactly(List.of("!"), List.of("all"), List.of("all"));
        assertCounts(0, 1, 0, 0, 1);
        assertCounts(1, 0, 1, 1, 0);
    }

    @Test
    void aKeyThatCannotBeReadClearsTheCacheThere() {
        caches.get(0).evict("?");
        cluster.advance(AT_ONCE);
        assertThat(evicted).containsExactly(List.of("?"), List.of("all"), List.of("all"));
        assertCounts(1, 0, 1, 1, 1);
    }

    @Test
    void aMessageThatCannotBeReadClearsTheCacheAndTheNextIsHeard() {
        List<String> journal = new ArrayList<>();
        new SharedCaches(cluster.node(1), cluster.scheduler())
                .registerTracked("names", KEYS, journal::add, () -> journal.add("all"));
        cluster.advance(Duration.ofSeconds(5));
        journal.clear();

        Topic<Bytes> names = cluster.node(0).topic("grapevine.cache.names", Codecs.bytes());
        names.publish(Bytes.utf8("nonsense")).subscribe();
        names.publish(Eviction.CODEC.encode(EvictionTest.eviction(EvictionKeys.of(Bytes.utf8("apple")))))
                .subscribe();
        cluster.advance(AT_ONCE);
        assertThat(journal).containsExactly("all", "apple");
    }

    @Test
    void anEvictionThatThrowsIsCountedAndTheNextIsMade() {
        caches.get(0).evictElsewhere("stubborn");
        cluster.advance(AT_ONCE);
        caches.get(0).evictElsewhere("apple");
        cluster.advance(AT_ONCE);
        assertThat(evicted.get(1)).containsExactly("stubborn", "apple");
        assertCounts(1, 0, 2, 0, 1);
    }

    @Test
    void aMemberThatDiesMayHaveLeftSomethingUnsaidAndOneThatLeavesHasNot() {
        cluster.stop(2);
        cluster.advance(Duration.ofSeconds(10));
        assertThat(evicted.get(0)).isEmpty();

        cluster.crash(1);
        cluster.advance(Duration.ofSeconds(4));
        assertThat(evicted.get(0)).containsExactly("all");
        assertCounts(0, 0, 0, 1, 0);
    }

    @Test
    void whoeverComesBackMayHaveMissedWhatOneSaidThatIsGoneByThen() {
        cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.advance(Duration.ofSeconds(40));
        evicted.forEach(List::clear);
        caches.get(2).evict("apple");
        cluster.advance(LATER);
        cluster.stop(2);
        cluster.advance(Duration.ofSeconds(10));
        assertThat(evicted.get(0)).isEmpty();

        cluster.heal();
        cluster.awaitMembership(Duration.ofSeconds(60));
        cluster.advance(AT_ONCE);
        assertThat(evicted.get(0)).isNotEmpty().containsOnly("all");
    }

    @Test
    void whoWasAloneMayHaveMissedWhatOneSaidThatItNeverMet() {
        SimulatedCluster late = SimulatedCluster.builder().members(3).seed(7).start();
        late.partition(Set.of(0), Set.of(1, 2));
        List<String> journal = new ArrayList<>();
        new SharedCaches(late.node(0), late.scheduler())
                .registerTracked("prices", KEYS, journal::add, () -> journal.add("all"));
        late.advance(Duration.ofSeconds(10));
        late.stop(2); // whatever it said
        late.advance(Duration.ofSeconds(10));
        assertThat(journal).isEmpty();

        late.heal();
        late.awaitMembership(Duration.ofSeconds(60));
        late.advance(LATER);
        assertThat(journal).containsExactly("all", "all"); // one is for the gap of the stopped member
    }

    @Test
    void aNewcomerClearsItsCacheAndEvictsNothingThatWasChangedBeforeItsStart() {
        caches.get(0).evict("apple");
        cluster.stop(2);
        cluster.advance(Duration.ofSeconds(10));
        evicted.forEach(List::clear);

        cluster.restart(2);
        cluster.awaitMembership(Duration.ofSeconds(15));
        cluster.advance(Duration.ofSeconds(5));
        assertThat(evicted.get(2)).isNotEmpty().containsOnly("all");
        assertThat(caches.get(2).count(Event.RECEIVED)).isZero();
        assertThat(evicted.get(0)).isEmpty();
        assertThat(evicted.get(1)).isEmpty();
    }

    @Test
    void whatIsEvictedLastIsToldBeforeTheNodeStops() {
        SharedCaches last = new SharedCaches(cluster.node(0), cluster.scheduler());
        SharedCache<String> cache = last.registerTracked("names", KEYS, key -> {}, () -> {});
        List<String> heard = new ArrayList<>();
        new SharedCaches(cluster.node(1), cluster.scheduler()).registerTracked("names", KEYS, heard::add, () -> {});
        cluster.advance(LATER);
        cache.evict("a");
        cache.evict("b");
        last.flush().then(cluster.node(0).stop()).subscribe();
        cache.evict("c");
        cluster.advance(AT_ONCE);
        assertThat(heard).containsExactly("a", "b");
    }

    @Test
    void aNameIsRegisteredOnce() {
        SharedCaches two = new SharedCaches(cluster.node(0), cluster.scheduler());
        two.registerTracked("twice", Codecs.utf8(), key -> {}, () -> {});
        assertThatIllegalArgumentException()
                .isThrownBy(() -> two.registerTracked("twice", Codecs.utf8(), key -> {}, () -> {}))
                .withMessageContaining("twice");
        assertThat(two.all()).extracting(SharedCache::name).containsExactly("twice");
    }
}
