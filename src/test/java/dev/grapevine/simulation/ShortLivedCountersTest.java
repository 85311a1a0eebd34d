package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.ReplicatedCounter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Counters that come and go neither fill the limit of stores nor lose additions. */
@Tag("ci")
class ShortLivedCountersTest extends StateScenario {

    private KeyedCounters<String> hits(int member) {
        return cluster.node(member).counters("hits", Codecs.utf8(), Duration.ofMinutes(1));
    }

    private ReplicatedCounter counter(int member) {
        return cluster.node(member).counter("c");
    }

    @Test
    void aKeyCountsAllMembersUntilItsWindowEnds() {
        start(3, 1);
        List<Long> seen = new ArrayList<>();
        hits(2).changes("ann").subscribe(seen::add);
        pass(1);
        assertThat(await(hits(0).add("ann", 2))).isEqualTo(2);
        pass(40);
        assertThat(await(hits(1).add("ann", 3))).isEqualTo(5);
        await(hits(1).add("anna", -1));
        roll(0);
        assertThat(hits(0).snapshot()).isEqualTo(Map.of("ann", 5L, "anna", -1L));
        pass(17);

        assertThat(atAll(member -> hits(member).value("ann"))).containsOnly(0L);
        assertThat(seen).startsWith(0L, 2L, 5L).endsWith(0L);
        assertThat(await(hits(1).add("ann", 1))).isEqualTo(1);
        assertThat(openStores()).containsExactly("hits");
        pass(300);
        assertThat(openStores()).isEmpty();
    }

    @Test
    void concurrentResetsSubtractOnlyWhatTheySaw() {
        start(3, 1);
        await(hits(0).add("k", 10));
        pass(1);
        await(Mono.when(hits(1).reset("k"), hits(2).reset("k"), hits(0).add("k", 1)));
        pass(1);

        assertThat(atAll(member -> hits(member).value("k"))).containsOnly(1L);
        assertThat(await(hits(1).add("k", Long.MAX_VALUE).onErrorReturn(ArithmeticException.class, -1L)))
                .isEqualTo(-1);
        assertThat(hits(1).value("k")).isEqualTo(1);
    }

    @Test
    @Tag("full")
    void aHundredThousandLiveKeysTakeFlatMemoryForADay() {
        start(2, 1);
        List<KeyedCounters<String>> counters =
                atAll(member -> cluster.node(member).counters("day", Codecs.utf8(), Duration.ofHours(4)));
        List<Long> heap = new ArrayList<>();
        for (int hour = 0; hour < 24; hour++) {
            pass(3601);
            await(Flux.range(hour * 25_000, 25_000)
                    .flatMap(i -> counters.get(i % 2).add("user" + i, 1))
                    .then());
            pass(1);
            if (hour % 8 == 7) {
                assertThat(counters.get(0).snapshot().size()).isEqualTo(100_000);
                System.gc();
                heap.add(Runtime.getRuntime().totalMemory()
                        - Runtime.getRuntime().freeMemory());
            }
        }
        System.out.println("Heap after 8, 16 and 24 hours: " + heap);

        assertThat(heap.get(2) - heap.get(0)).isLessThan(16L << 20);
    }

    @Test
    @Tag("full")
    void resetCountersDoNotCountAgainstTheLimitAndAreReleased() {
        start(3, 1);
        for (int i = 0; i < 1200; i++) {
            ReplicatedCounter counter = cluster.node(i % 3).counter("rate/" + i);
            await(counter.add(1).then(counter.reset()));
        }
        await(cluster.node(0).flag("maintenance").enable());
        pass(60);

        assertThat(openStores()).containsExactly("maintenance");
    }

    @Test
    void aCounterIsExactAtEveryStageOfItsRelease() {
        start(3, 1);
        for (int pause = 1; pause < 60; pause += 3) {
            await(Mono.when(counter(0).add(5), counter(1).add(2)));
            pass(1);
            assertThat(atAll(member -> counter(member).value())).containsOnly(7L);
            await(counter(2).reset());
            pass(pause);
            assertThat(atAll(member -> counter(member).value())).containsOnly(0L);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aResetHoldsWhileAPartitionedMemberKeepsAdding(boolean othersRestart) {
        start(3, 1);
        await(counter(2).add(100));
        pass(1);
        cluster.partition(Set.of(2), Set.of(0, 1));
        await(counter(0).reset().then(counter(2).add(1)));
        if (othersRestart) {
            pass(60);
            roll(0, 1, 0, 1);
        }
        pass(4000);
        cluster.heal();
        pass(400);

        assertThat(atAll(member -> counter(member).value())).containsOnly(1L);
    }

    @Test
    @Tag("full")
    void onlyTheLatestResetCountersOfKilledWritersAreKept() {
        start(3, 1);
        List<String> names = IntStream.range(0, 1100).mapToObj(i -> "c" + i).toList();
        for (List<String> batch : List.of(names.subList(0, 76), names.subList(76, 1100))) {
            await(Flux.fromIterable(batch)
                    .flatMap(name -> cluster.node(2).counter(name).add(1))
                    .then());
            pass(1);
            cluster.crash(2);
            pass(2);
            cluster.restart(2);
            await(cluster.node(2).ready());
            await(Flux.fromIterable(batch)
                    .flatMap(name -> cluster.node(0).counter(name).reset())
                    .then());
            pass(1);
        }
        for (int member = 0; member < 3; member++) {
            cluster.faults().clock(member, Duration.ofHours(1));
        }
        pass(100);
        assertThat(openStores()).isEqualTo(Set.copyOf(names.subList(76, 1100)));
    }

    @Test
    @Tag("full")
    void writesAcceptedNearTheLimitOutliveARollingRestart() {
        start(3, 1);
        for (int i = 0; i < 1000; i++) {
            await(cluster.node(0).counter("c" + i).add(1));
        }
        pass(2);
        await(Flux.range(1000, 60)
                .flatMap(i -> cluster.node(i % 3).counter("c" + i).add(1))
                .then());
        roll(0, 1, 2);

        assertThat(atAll(member -> IntStream.range(0, 1060)
                        .mapToLong(i -> cluster.node(member).counter("c" + i).value())
                        .sum()))
                .containsOnly(1060L);
    }

    @Test
    void aFastClockDoesNotHoldAWindowOpen() {
        start(3, 1);
        cluster.faults().clock(2, Duration.ofHours(1));
        await(hits(2).add("k", 100));
        cluster.stop(2);
        pass(1);
        await(hits(0).add("k", 1));
        pass(61);

        assertThat(hits(1).value("k")).isZero();
    }
}
