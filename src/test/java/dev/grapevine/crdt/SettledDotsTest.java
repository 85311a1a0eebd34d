package dev.grapevine.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.clock.Dot;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SettledDotsTest {

    private static final long TIME = 1_700_000_000_000L;
    /** Three runs of each of six members. */
    private static final List<Origin> ORIGINS = IntStream.range(0, 18)
            .mapToObj(i -> new Origin(new MemberId(i % 6, 1), TIME + i))
            .toList();

    @Test
    void settlingChangesNoResultOfAnyOperation() {
        int withSettledPart = 0;
        for (long seed = 0; seed < 60; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            DotSet[] plain = {new DotSet(), new DotSet()};
            DotSet[] settled = {new DotSet(), new DotSet()};
            for (int step = 0; step < 80; step++) {
                int one = step < 10 ? 0 : random.nextInt(2);
                BiConsumer<DotSet, DotSet> change = randomChange(random);
                change.accept(plain[one], plain[1 - one]);
                change.accept(settled[one], settled[1 - one]);
                settled[random.nextInt(2)].settle(random.nextBoolean() ? List.of() : List.of(any(random), any(random)));
                if (random.nextInt(8) == 0) {
                    plain[one] = DotSet.of(plain[one].toContext());
                    settled[one] = DotSet.of(settled[one].toContext());
                }

                assertThat(results(settled[one], settled[1 - one]))
                        .as("seed %d, step %d", seed, step)
                        .isEqualTo(results(plain[one], plain[1 - one]));
                withSettledPart += settled[one].toContext().settled().isEmpty() ? 0 : 1;
            }
        }
        assertThat(withSettledPart).isGreaterThan(2000);
    }

    @Test
    void replicasWithTheSameMembersHaveTheSameSettledPartWhileWritesAreInFlight() {
        DotSet one = new DotSet();
        ORIGINS.forEach(origin -> one.add(new Dot(origin, 1)));
        DotSet other = DotSet.of(one.toContext());
        Origin newcomer = new Origin(new MemberId(9, 9), TIME);
        List<Origin> members = List.of(ORIGINS.get(17), ORIGINS.get(4), newcomer);
        other.settle(List.of()); // as during a partition
        one.add(new Dot(newcomer, 1));
        one.add(new Dot(ORIGINS.get(16), 2)); // the later epoch that the second member writes as

        one.settle(members);
        other.settle(members);

        assertThat(one.toContext().settled()).isEqualTo(other.toContext().settled());
        assertThat(other.toContext().activeRuns().counters()).containsOnlyKeys(ORIGINS.get(16), ORIGINS.get(17));
        assertThat(DotSet.of(one.toContext()).toContext().settled())
                .isSameAs(one.toContext().settled());
    }

    private static Origin any(SplittableRandom random) {
        return ORIGINS.get(random.nextInt(ORIGINS.size()));
    }

    private static BiConsumer<DotSet, DotSet> randomChange(SplittableRandom random) {
        Dot dot = new Dot(any(random), random.nextInt(1, 5));
        Origin old = ORIGINS.get(random.nextInt(8));
        return switch (random.nextInt(30)) {
            case 0 -> (set, other) -> set.prune(old);
            case 1 -> (set, other) -> set.spare(dot.origin());
            case 2 -> DotSet::forgetWith;
            case 3 -> (set, other) -> set.giveUpFloor();
            case 4, 5, 6, 7, 8 -> DotSet::addAll;
            default -> (set, other) -> set.add(dot);
        };
    }

    private static List<Object> results(DotSet set, DotSet other) {
        CausalContext context = set.toContext();
        List<Object> results =
                new ArrayList<>(List.of(set.hash(), set.ahead(), set.origins(), set.named(), set.isEmpty()));
        results.addAll(List.of(set.minus(other), set.past(other), set.forgottenBy(other), set.containsAll(other)));
        results.addAll(List.of(context, context.runs(), context.cloud(), context.equals(other.toContext())));
        for (Origin origin : ORIGINS) {
            results.addAll(List.of(set.run(origin), set.hasPruned(origin), set.successor(origin, 0)));
            results.addAll(List.of(context.run(origin), context.last(origin), set.contains(new Dot(origin, 3))));
        }
        return results;
    }
}
