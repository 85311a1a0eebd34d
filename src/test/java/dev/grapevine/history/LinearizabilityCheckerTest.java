package dev.grapevine.history;

import static dev.grapevine.history.RegisterCall.UNKNOWN;
import static dev.grapevine.history.RegisterCall.mismatch;
import static dev.grapevine.history.RegisterCall.read;
import static dev.grapevine.history.RegisterCall.swap;
import static dev.grapevine.history.RegisterCall.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.simulation.SimulationRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LinearizabilityCheckerTest {

    @Test
    void aReadOfAnOverwrittenValueIsAViolation() {
        assertThat(violation(List.of(write(0, 1, 1), write(2, 3, 2), read(4, 5, 1))))
                .isEqualTo("read 1 [4, 5]");
    }

    @Test
    void aReadOfALaterWriteIsAViolation() {
        assertThat(violation(List.of(read(0, 1, 1), write(2, UNKNOWN, 1)))).isEqualTo("read 1 [0, 1]");
    }

    @Test
    void aReadThatOverlapsAWriteMaySeeEitherValue() {
        assertThat(violation(List.of(write(0, 9, 1), read(1, 2, null), read(3, 4, 1))))
                .isNull();
    }

    @Test
    void anOldValueAfterANewOneIsAViolationEvenDuringTheWrite() {
        assertThat(violation(List.of(write(0, 9, 1), read(1, 2, 1), read(3, 4, null))))
                .isEqualTo("read null [3, 4]");
    }

    @Test
    void twoSwapsOfOneValueAreAViolation() {
        assertThat(violation(List.of(swap(0, 5, null, 1), swap(1, 6, null, 2)))).isEqualTo("swap null for 2 [1, 6]");
    }

    @Test
    void aMismatchNeedsAnotherValue() {
        assertThat(violation(List.of(write(0, 1, 1), mismatch(2, 3, 1)))).isEqualTo("mismatch 1 [2, 3]");
        assertThat(violation(List.of(write(0, 1, 1), write(2, UNKNOWN, 2), mismatch(2, 3, 1))))
                .isNull();
    }

    @Test
    void aCallOfUnknownOutcomeTakesEffectLateOrNever() {
        assertThat(violation(List.of(write(0, UNKNOWN, 1), write(1, 2, 2), read(3, 4, 2), read(5, 6, 1))))
                .isNull();
        assertThat(violation(List.of(swap(0, UNKNOWN, 7, 1), read(3, 4, null)))).isNull();
    }

    @Test
    void aCallOfUnknownOutcomeTakesEffectAtMostOnce() {
        assertThat(violation(List.of(write(0, UNKNOWN, 1), read(1, 2, 1), write(3, 4, 2), read(5, 6, 1))))
                .isEqualTo("read 1 [5, 6]");
    }

    @Test
    void theVerdictsOnRandomHistoriesEqualThoseOfAnExhaustiveSearch() {
        int wrong = 0;
        for (int seed = 0; seed < 3_000; seed++) {
            SimulationRandom random = SimulationRandom.derive(seed, "history");
            List<RegisterCall<Integer>> history = linearizable(random, 7, 3, 4);
            history.set(random.nextInt(7), read(random.nextInt(40), 40 + random.nextInt(40), random.nextInt(3)));
            boolean isLinearizable = hasOrder(null, history);

            assertThat(violation(history) == null).as("%s", history).isEqualTo(isLinearizable);
            wrong += isLinearizable ? 0 : 1;
        }
        assertThat(wrong).isBetween(500, 2_500);
    }

    @Test
    void oneStaleReadIsFoundAmongThousandsOfCallsAndDozensOfUnknownOutcomes() {
        List<RegisterCall<Integer>> history = linearizable(SimulationRandom.derive(1, "history"), 2_000, 1 << 30, 40);
        assertThat(violation(history)).isNull();

        history.addAll(List.of(write(30_000, 30_001, -1), write(30_002, 30_003, -2), read(30_004, 30_005, -1)));

        assertThat(violation(history)).isEqualTo("read -1 [30004, 30005]");
    }

    /** The calls take effect ten time units apart, and overlap with their neighbours. */
    private static List<RegisterCall<Integer>> linearizable(
            SimulationRandom random, int calls, int values, int callsPerUnknown) {
        List<RegisterCall<Integer>> history = new ArrayList<>();
        Integer held = null;
        for (long at = 0; history.size() < calls; at += 10) {
            long start = at - random.nextInt(25);
            long end = random.nextInt(callsPerUnknown) == 0 ? UNKNOWN : at + random.nextInt(25);
            Integer value = random.nextInt(values);
            RegisterCall<Integer> call =
                    switch (random.nextInt(4)) {
                        case 0 -> write(start, end, value);
                        case 1 -> swap(start, end, held, value);
                        case 2 -> Objects.equals(held, value) ? read(start, end, held) : mismatch(start, end, value);
                        default -> read(start, end, held);
                    };
            history.add(call);
            held = call.writes() && (end != UNKNOWN || random.nextBoolean()) ? value : held;
        }
        return history;
    }

    private static boolean hasOrder(@Nullable Integer held, List<RegisterCall<Integer>> calls) {
        long firstEnd = calls.stream().mapToLong(RegisterCall::end).min().orElse(UNKNOWN);
        for (int i = 0; i < calls.size() && firstEnd != UNKNOWN; i++) {
            List<RegisterCall<Integer>> rest = new ArrayList<>(calls);
            RegisterCall<Integer> next = rest.remove(i);
            if (next.start() <= firstEnd
                    && next.explains().test(held)
                    && hasOrder(next.writes() ? next.written() : held, rest)) {
                return true;
            }
        }
        return firstEnd == UNKNOWN;
    }

    private static @Nullable String violation(List<RegisterCall<Integer>> history) {
        return LinearizabilityChecker.findViolation(null, history)
                .map(RegisterCall::toString)
                .orElse(null);
    }
}
