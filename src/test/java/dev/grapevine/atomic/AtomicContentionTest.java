package dev.grapevine.atomic;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@NullMarked
@Tag("ci")
class AtomicContentionTest {

    /** The callers of one member, which increment one key in a closed loop. */
    private static final class Callers {
        final List<Long> numbers = new ArrayList<>();
        final List<Throwable> errors = new ArrayList<>();
        Duration slowest = Duration.ZERO;
        boolean isRunning = true;

        Callers(AtomicCluster atomic, int member, int count) {
            Mono<Long> call = Mono.defer(() -> {
                Duration start = atomic.cluster().time();
                return atomic.increment(member, "hot").doOnNext(number -> {
                    Duration took = atomic.cluster().time().minus(start);
                    slowest = took.compareTo(slowest) > 0 ? took : slowest;
                });
            });
            Flux.range(0, count).flatMap(caller -> call.repeat(() -> isRunning)).subscribe(numbers::add, errors::add);
        }
    }

    private static List<Callers> start(AtomicCluster atomic, int callers) {
        List<Callers> all = new ArrayList<>();
        for (int member = 0; member < atomic.cluster().size(); member++) {
            all.add(new Callers(atomic, member, callers));
        }
        return all;
    }

    private static void finish(AtomicCluster atomic, List<Callers> all) {
        all.forEach(callers -> callers.isRunning = false);
        atomic.advanceSeconds(11);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 5, 12})
    void everyMemberGetsItsShareOfAHotKey(int members) {
        AtomicCluster atomic = AtomicCluster.of(members);
        List<Callers> all = start(atomic, 8);
        atomic.advanceSeconds(5);
        finish(atomic, all);

        List<Long> numbers = all.stream()
                .flatMap(callers -> callers.numbers.stream())
                .sorted()
                .toList();
        assertThat(numbers)
                .isEqualTo(LongStream.rangeClosed(1, numbers.size()).boxed().toList());
        assertThat(all).allSatisfy(callers -> {
            assertThat(callers.errors).isEmpty();
            assertThat(callers.numbers).hasSizeGreaterThan(numbers.size() / members / 3);
        });
    }

    @ParameterizedTest
    @CsvSource({"3, 20, 2", "5, 40, 5"})
    void aDistantMemberIsNotStarvedByNearbyOnes(int members, int oneWayMillis, int maxSeconds) {
        AtomicCluster atomic = AtomicCluster.of(members);
        atomic.cluster().faults().distantLink(0, Duration.ofMillis(oneWayMillis));
        List<Callers> all = start(atomic, 8);
        atomic.advanceSeconds(12);
        finish(atomic, all);

        assertThat(all).allSatisfy(callers -> {
            assertThat(callers.errors).isEmpty();
            assertThat(callers.slowest).isLessThan(Duration.ofSeconds(maxSeconds));
        });
        assertThat(all.subList(1, members))
                .allSatisfy(callers -> assertThat(callers.slowest).isLessThan(Duration.ofSeconds(1)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void noCallFailsOrTakesASecondBesideAKilledOrFrozenMember(boolean isKilled) {
        AtomicCluster atomic = AtomicCluster.of(3);
        List<Callers> all = start(atomic, 2);
        atomic.cluster().advance(Duration.ofMillis(503));
        if (isKilled) {
            atomic.cluster().crash(0);
        } else {
            atomic.cluster().stall(0, Duration.ofSeconds(8));
        }
        atomic.advanceSeconds(10);
        finish(atomic, all);

        assertThat(all.stream().flatMap(callers -> callers.numbers.stream()).toList())
                .doesNotHaveDuplicates();
        assertThat(all.subList(1, 3)).allSatisfy(callers -> {
            assertThat(callers.errors).isEmpty();
            assertThat(callers.slowest).isLessThan(Duration.ofSeconds(1));
        });
    }

    @Test
    void aMembersCallsForOneKeyShareTheirRounds() {
        AtomicCluster atomic = AtomicCluster.of(3);
        Duration start = atomic.cluster().time();
        atomic.await(atomic.increment(0, "key"));
        Duration one = atomic.cluster().time().minus(start);

        start = atomic.cluster().time();
        atomic.await(
                Flux.range(0, 200).flatMap(call -> atomic.increment(0, "key")).then());

        assertThat(atomic.cluster().time().minus(start)).isLessThan(one.multipliedBy(3));
        assertThat(atomic.await(atomic.map(1).get("key"))).isEqualTo(201);
    }
}
