package dev.grapevine.cache;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCache.Event;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Readers that await another instance's evictions, in virtual time. */
class EvictionMarkTest {

    private static final String NAME = "prices in €";
    private static final Duration DELIVERY = Duration.ofMillis(50);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).seed(7).start();
    private final Map<Integer, Instance> instances = new HashMap<>();

    private final class Instance {
        final Set<String> cache = new HashSet<>();
        final SharedCaches caches;
        SharedCache<String> shared;

        Instance(Grapevine node) {
            caches = new SharedCaches(node, cluster.scheduler());
            register();
        }

        void register() {
            shared = caches.registerTracked(NAME, Codecs.utf8(), cache::remove, cache::clear);
        }

        /** Returns the keys that are cached at the moment when the wait ends. */
        CompletableFuture<Set<String>> readAfter(String mark) {
            return caches.awaitEvictions(mark)
                    .then(Mono.fromSupplier(() -> Set.copyOf(cache)))
                    .toFuture();
        }
    }

    private final Instance writer;
    private final Instance reader;

    EvictionMarkTest() {
        cluster.onStart((index, node) -> instances.put(index, new Instance(node)));
        cluster.awaitMembership(Duration.ofSeconds(15));
        cluster.advance(Duration.ofSeconds(5));
        writer = instances.get(0);
        reader = instances.get(1);
        reader.cache.addAll(Set.of("tea", "rice", "salt"));
    }

    private String evict(String... keys) {
        List.of(keys).forEach(writer.shared::evict);
        return writer.caches.evictionMark();
    }

    @Test
    void aReaderWaitsForEvictionsThatAreStillInABatch() {
        var read = reader.readAfter(evict("tea", "rice"));
        assertThat(read).isNotDone();

        cluster.advance(DELIVERY);
        assertThat(read).isCompletedWithValue(Set.of("salt"));
    }

    @Test
    void aReaderDoesNotWaitForAppliedAbsentOrOwnEvictions() {
        assertThat(reader.readAfter(evict())).isCompleted();
        assertThat(reader.readAfter(null)).isCompleted();
        String mark = evict("tea");
        assertThat(writer.readAfter(mark)).isCompleted();

        cluster.advance(DELIVERY);
        assertThat(reader.readAfter(mark)).isCompletedWithValue(Set.of("rice", "salt"));
    }

    @Test
    void aReaderDoesNotWaitForACacheThatItsInstanceLacks() {
        writer.caches
                .registerTracked("stock", Codecs.utf8(), key -> {}, () -> {})
                .evict("tea");

        assertThat(reader.readAfter(evict())).isCompletedWithValue(Set.of("tea", "rice", "salt"));
    }

    @Test
    void evictionsThatDoNotArriveClearTheCacheAndDelayOnlyTheFirstReader() {
        cluster.partition(Set.of(0), Set.of(1));
        var first = reader.readAfter(evict("tea"));
        cluster.advance(EvictionTracker.TIMEOUT.minusMillis(1));
        assertThat(first).isNotDone();
        cluster.advance(Duration.ofMillis(2));
        assertThat(first).isCompletedWithValue(Set.of());

        reader.cache.add("rice");
        var second = reader.readAfter(evict("rice"));
        cluster.advance(Duration.ofMillis(1));
        assertThat(second).isCompletedWithValue(Set.of());
    }

    @Test
    void aLaterEvictionDoesNotVouchForAnEarlierOneThatWasMissed() {
        reader.shared.close();
        evict("tea");
        cluster.advance(DELIVERY);
        reader.register();
        cluster.advance(DELIVERY);
        reader.cache.addAll(Set.of("tea", "rice", "salt"));

        var read = reader.readAfter(evict("rice"));
        cluster.advance(DELIVERY);
        assertThat(reader.cache).containsOnly("tea", "salt");
        assertThat(read).isNotDone();
        cluster.advance(EvictionTracker.TIMEOUT);
        assertThat(read).isCompletedWithValue(Set.of());

        reader.cache.addAll(Set.of("tea", "salt"));
        var next = reader.readAfter(evict("tea"));
        cluster.advance(DELIVERY);
        assertThat(next).isCompletedWithValue(Set.of("salt"));
    }

    @Test
    void aReaderWaitsForAWriterThatRegisteredItsCacheAgain() {
        evict("tea", "tea");
        cluster.advance(DELIVERY);
        writer.shared.close();
        writer.register();

        var read = reader.readAfter(evict("rice"));
        cluster.advance(DELIVERY);
        assertThat(read).isCompletedWithValue(Set.of("salt"));
    }

    @Test
    void aNewMemberKeepsItsCacheForEvictionsThatPrecededItsStart() {
        String mark = evict("tea");
        cluster.grow(3);
        cluster.awaitMembership(Duration.ofSeconds(15));
        cluster.advance(Duration.ofSeconds(5));
        Instance newcomer = instances.get(2);
        newcomer.cache.add("tea");

        assertThat(newcomer.readAfter(mark)).isCompletedWithValue(Set.of("tea"));
    }

    @Test
    void noMessageOvertakesItsEvictionsOnALossyNetwork() {
        List<Boolean> stale = new ArrayList<>();
        cluster.node(1)
                .topic("changes", Codecs.utf8())
                .messages()
                .concatMap(message -> reader.caches
                        .awaitEvictions(message.value())
                        .then(Mono.fromSupplier(() -> reader.cache.contains("key " + stale.size()))))
                .subscribe(stale::add);
        cluster.faults().loss(0.2).reordering(0.2);

        for (int i = 0; i < 200; i++) {
            reader.cache.add("key " + i);
            cluster.node(0)
                    .topic("changes", Codecs.utf8())
                    .publish(evict("key " + i))
                    .subscribe();
            cluster.advance(Duration.ofMillis(2));
        }
        cluster.heal();
        cluster.advance(Duration.ofSeconds(10));

        assertThat(stale).hasSize(200).containsOnly(false);
        assertThat(reader.shared.count(Event.RECEIVED)).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"tea", "tea 1", "0123456789abcdef0123456789abcdef 1 prices many"})
    void aMalformedMarkIsAnError(String mark) {
        StepVerifier.create(reader.caches.awaitEvictions(mark)).verifyError(IllegalArgumentException.class);
    }
}
