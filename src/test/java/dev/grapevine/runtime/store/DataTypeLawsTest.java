package dev.grapevine.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.runtime.store.TypeReplica.Operation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The rule of each data type over random histories: 3 to 5 members write, and hear of each other's writes in any order and more than
 * once. Whoever has heard of some writes, and of all of which their members had heard, shows what the rule makes of them; so who has heard
 * the same shows the same.
 */
class DataTypeLawsTest {

    private static final int SEEDS = TestScale.seeds(300);
    private static final List<String> ELEMENTS = List.of("a", "b", "c");

    /** A write as the rules speak of it: what it says, and of which others its member had heard. */
    private record Said<A>(A action, Set<Dot> heard) {}

    /** What all have said, by the operation that came of it. */
    private static final class History<A> {
        final Map<Dot, Said<A>> said = new LinkedHashMap<>();

        /** What a member has heard of, and nothing of a kind that it has heard of too had heard of before. */
        Stream<A> standing(Set<Dot> heard, Function<A, Boolean> isWanted, BiTest<A> covers) {
            return heard.stream()
                    .filter(dot -> isWanted.apply(said(dot).action))
                    .filter(dot -> heard.stream()
                            .noneMatch(later -> said(later).heard.contains(dot)
                                    && covers.test(said(later).action, said(dot).action)))
                    .map(dot -> said(dot).action);
        }

        /** Whether nothing is missing of which those had heard that somebody has heard of. */
        boolean isWhole(Set<Dot> heard) {
            return heard.stream().allMatch(dot -> heard.containsAll(said(dot).heard));
        }

        private Said<A> said(Dot dot) {
            return Objects.requireNonNull(said.get(dot));
        }
    }

    @FunctionalInterface
    private interface BiTest<A> {
        boolean test(A later, A earlier);
    }

    /** A member with the view under test, and what it has heard of. */
    private record Member<T>(TypeReplica replica, T type, Set<Dot> heard) {}

    /**
     * Runs random histories.
     *
     * @param open opens the type at a member
     * @param action draws what a member does
     * @param act does it
     * @param check compares what a member shows with what the rule says
     */
    private static <T, A> void run(
            Function<TypeReplica, T> open,
            Function<SplittableRandom, A> action,
            BiConsumer<T, A> act,
            Check<T, A> check) {
        for (long seed = 1; seed <= SEEDS; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            History<A> history = new History<>();
            List<Member<T>> members = new ArrayList<>();
            for (int i = 1; i <= 3 + random.nextInt(3); i++) {
                TypeReplica replica = new TypeReplica(i);
                replica.ahead = random.nextInt(20);
                members.add(new Member<>(replica, open.apply(replica), new HashSet<>()));
            }
            for (int step = 0; step < 60; step++) {
                Member<T> member = members.get(random.nextInt(members.size()));
                if (random.nextInt(3) == 0) {
                    write(member, action.apply(random), act, history);
                } else {
                    hear(member, members.get(random.nextInt(members.size())), random);
                }
                if (history.isWhole(member.heard)) {
                    check.check("seed " + seed + ", step " + step, member.type, member.heard, history);
                }
            }
            while (members.stream().anyMatch(member -> member.heard.size() < history.said.size())) {
                members.forEach(member -> members.forEach(other -> hear(member, other, random)));
            }
            for (Member<T> member : members) {
                check.check("seed " + seed + ", in the end", member.type, member.heard, history);
                assertThat(member.replica.map.entries().sum())
                        .isEqualTo(members.get(0).replica.map.entries().sum());
                assertThat(member.replica.rejected).isEmpty();
            }
        }
    }

    @FunctionalInterface
    private interface Check<T, A> {
        void check(String when, T type, Set<Dot> heard, History<A> history);
    }

    private static <T, A> void write(Member<T> member, A action, BiConsumer<T, A> act, History<A> history) {
        int before = member.replica.made.size();
        act.accept(member.type, action);
        for (Operation made : member.replica.made.subList(before, member.replica.made.size())) {
            history.said.put(made.dot(), new Said<>(action, Set.copyOf(member.heard)));
            member.heard.add(made.dot());
        }
    }

    private static void hear(Member<?> member, Member<?> other, SplittableRandom random) {
        if (!other.replica.made.isEmpty()) {
            Operation one = other.replica.made.get(random.nextInt(other.replica.made.size()));
            if (member.replica.receive(one)) {
                member.heard.add(one.dot());
            }
        }
    }

    private static MapOptions<Bytes> plain() {
        return MapOptions.defaults();
    }

    @Test
    void anElementIsInASetIfItWasAddedAndNobodyWhoHadHeardOfThatRemovedIt() {
        run(
                replica -> new SetView<>(replica.open(StoreType.SET, Codecs.utf8(), Codecs.bytes(), plain())),
                random -> (random.nextInt(3) == 0 ? "-" : "+") + ELEMENTS.get(random.nextInt(3)),
                (set, action) -> (action.startsWith("+")
                                ? set.add(action.substring(1))
                                : set.remove(action.substring(1)))
                        .block(),
                (when, set, heard, history) -> assertThat(set.snapshot())
                        .as(when)
                        .isEqualTo(history.standing(
                                        heard,
                                        action -> action.startsWith("+"),
                                        (later, earlier) -> later.equals("-" + earlier.substring(1)))
                                .map(action -> action.substring(1))
                                .collect(Collectors.toSet())));
    }

    @Test
    void aFlagIsOnIfItWasTurnedOnAndNobodyWhoHadHeardOfThatTurnedItOff() {
        run(
                replica -> new FlagView(replica.open(StoreType.FLAG, Codecs.bytes(), Codecs.bytes(), plain())),
                SplittableRandom::nextBoolean,
                (flag, isOn) -> (isOn ? flag.enable() : flag.disable()).block(),
                (when, flag, heard, history) -> assertThat(flag.isEnabled())
                        .as(when)
                        .isEqualTo(history.standing(heard, isOn -> isOn, (later, earlier) -> !later)
                                .findAny()
                                .isPresent()));
    }

    /** 0 is a reset. */
    @Test
    void aCounterIsTheSumOfWhatWasAddedAndNoResetHadHeardOf() {
        run(
                DataTypeLawsTest::counter,
                random -> random.nextInt(4) == 0 ? 0L : random.nextLong(-10, 11),
                (counter, number) -> (number == 0 ? counter.reset() : counter.add(number)).block(),
                (when, counter, heard, history) -> assertThat(counter.value())
                        .as(when)
                        .isEqualTo(history.standing(heard, number -> number != 0, (later, earlier) -> later == 0)
                                .mapToLong(number -> number)
                                .sum()));
    }

    private static CounterView counter(TypeReplica replica) {
        return new CounterView(
                replica.open(StoreType.COUNTER, Codecs.bytes(), Codecs.bytes(), MapOptions.defaults()),
                () -> replica.self,
                new AtomicLong());
    }

    @Test
    void aRegisterHoldsWhatWasSetAndNobodyWhoHadHeardOfThatReplaced() {
        run(
                replica -> new RegisterView<>(
                        replica.open(StoreType.REGISTER, Codecs.bytes(), Codecs.utf8(), MapOptions.defaults())),
                random -> random.nextInt(4) == 0 ? "" : "v" + random.nextInt(1_000_000),
                (register, value) -> (value.isEmpty() ? register.clear() : register.set(value)).block(),
                (when, register, heard, history) -> {
                    assertThat(register.siblings())
                            .as(when)
                            .containsExactlyInAnyOrderElementsOf(
                                    history.standing(heard, value -> !value.isEmpty(), (later, earlier) -> true)
                                            .toList());
                    assertThat(register.get())
                            .isEqualTo(register.siblings().stream().findFirst().orElse(null));
                });
    }

    @Test
    void aMapShowsTheMergeOfAllWritesToAKeyWhateverTheirOrder() {
        Conflicts<String> union = Conflicts.merged(DataTypeLawsTest::union);
        run(
                replica -> replica.open(
                        StoreType.EXPIRING_MAP,
                        Codecs.utf8(),
                        Codecs.utf8(),
                        MapOptions.<String>defaults().withConflicts(union.checked())),
                random -> ELEMENTS.get(random.nextInt(3)) + random.nextInt(10),
                (map, word) -> map.put("k", word).block(),
                (when, map, heard, history) -> assertThat(map.get("k"))
                        .as(when)
                        .isEqualTo(history.standing(heard, word -> true, (later, earlier) -> true)
                                .reduce(DataTypeLawsTest::union)
                                .orElse(null)));
    }

    private static String union(String one, String other) {
        return Stream.of(one, other)
                .flatMap(words -> Stream.of(words.split(" ")))
                .collect(Collectors.toCollection(TreeSet::new))
                .stream()
                .collect(Collectors.joining(" "));
    }

    @Test
    void twoResetsAtTheSameTimeAsAnAdditionLeaveExactlyTheAddition() {
        List<TypeReplica> replicas =
                IntStream.rangeClosed(1, 3).mapToObj(TypeReplica::new).toList();
        List<CounterView> counters =
                replicas.stream().map(DataTypeLawsTest::counter).toList();
        counters.get(0).add(10).block();
        counters.get(2).add(-3).block();
        exchange(replicas);
        counters.get(0).reset().block();
        counters.get(1).reset().block();
        counters.get(2).add(1).block();
        exchange(replicas);
        assertThat(counters).extracting(CounterView::value).containsExactly(1L, 1L, 1L);
    }

    private static void exchange(List<TypeReplica> replicas) {
        for (TypeReplica one : replicas) {
            replicas.forEach(other -> List.copyOf(one.made).forEach(other::receive));
        }
    }
}
