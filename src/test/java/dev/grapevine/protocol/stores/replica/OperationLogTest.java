package dev.grapevine.protocol.stores.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Operation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("ci")
class OperationLogTest {

    private static final Origin WRITER = new Origin(new MemberId(0, 1), 1);
    private static final Origin OTHER = new Origin(new MemberId(0, 2), 1);

    private static Operation operation(int counter, int valueBytes) {
        return new Operation(
                new Dot(WRITER, counter),
                new HybridTimestamp(counter, 0),
                Bytes.utf8("key-" + counter % 1000),
                Bytes.wrap(new byte[valueBytes]),
                List.of(new Dot(WRITER, Math.max(1, counter - 1000))));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 4000})
    @Tag("full")
    void theLogsOfAllStoresTakeNoMoreMemoryThanTheirBudget(int valueBytes) {
        long budget = 64 << 20;
        LogBudget logs = new LogBudget(budget);
        List<OperationLog> stores = List.of(logs.open(), logs.open(), logs.open());
        long before = usedBytes();
        for (int i = 1; i <= 400_000; i++) {
            stores.get(i % 3).append(operation(i, valueBytes));
        }
        long taken = usedBytes() - before;
        assertThat(taken).isBetween(budget / 2, budget * 5 / 4);
        assertThat(stores).allMatch(log -> log.bytes() > budget / 4);
    }

    private static long usedBytes() {
        System.gc();
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }

    @Test
    void aBusyStoreDoesNotTakeTheLogOfAQuietOne() {
        LogBudget logs = new LogBudget(100_000);
        OperationLog quiet = logs.open();
        OperationLog busy = logs.open();
        for (int i = 1; i <= 10; i++) {
            quiet.append(operation(i, 100));
        }
        for (int i = 1; i <= 10_000; i++) {
            busy.append(operation(i, 100));
        }
        assertThat(quiet.holds(List.of(new DotRange(WRITER, 1, 10)))).isTrue();
        assertThat(busy.holds(List.of(new DotRange(WRITER, 9_900, 10_000)))).isTrue();
        assertThat(busy.holds(List.of(new DotRange(WRITER, 1, 10_000)))).isFalse();
    }

    @Test
    @Tag("full")
    void returnsExactlyTheAppendedOperationsOfARangeWhateverTheirOrderOfArrival() {
        for (long seed = 0; seed < 200; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            OperationLog log = new LogBudget(Long.MAX_VALUE).open();
            TreeMap<Dot, Operation> model = new TreeMap<>();
            for (Operation operation : arrivals(random)) {
                log.append(operation);
                model.put(operation.dot(), operation);
            }
            for (int query = 0; query < 20; query++) {
                int from = 1 + random.nextInt(600);
                int to = from + random.nextInt(query % 2 == 0 ? 5 : 600);
                List<DotRange> range = List.of(new DotRange(WRITER, from, to));
                Collection<Operation> held = model.subMap(new Dot(WRITER, from), true, new Dot(WRITER, to), true)
                        .values();
                assertThat(log.take(range, Long.MAX_VALUE)).as("seed %d", seed).isEqualTo(List.copyOf(held));
                assertThat(log.holds(range)).as("seed %d", seed).isEqualTo(held.size() == to - from + 1);
            }
            log.evict(Long.MAX_VALUE);
            assertThat(log.bytes()).isZero();
        }
    }

    /** Two interleaved origins, with some operations lost and some late. */
    private static List<Operation> arrivals(SplittableRandom random) {
        List<Operation> arrivals = new ArrayList<>();
        int disorder = random.nextInt(3) * 20;
        for (int counter = 1; counter <= 600; counter++) {
            for (Origin origin : random.nextBoolean() ? List.of(WRITER, OTHER) : List.of(WRITER)) {
                List<Dot> superseded = random.longs(random.nextInt(4), 1, 1L << 48)
                        .mapToObj(dot -> new Dot(OTHER, dot))
                        .toList();
                Bytes value = random.nextInt(5) == 0 ? null : Bytes.wrap(new byte[random.nextInt(3)]);
                HybridTimestamp stamp = new HybridTimestamp(counter, random.nextInt(Integer.MAX_VALUE));
                Operation operation =
                        new Operation(new Dot(origin, counter), stamp, Bytes.utf8("k" + counter), value, superseded);
                if (random.nextInt(1000) >= disorder) {
                    arrivals.add(operation);
                } else if (random.nextBoolean()) {
                    arrivals.add(random.nextInt(arrivals.size() + 1), operation);
                }
            }
        }
        return arrivals;
    }

    @Test
    void trimmingKeepsEveryLaterOperationAndReturnsTheRestToTheBudget() {
        LogBudget logs = new LogBudget(16 << 20);
        OperationLog log = logs.open();
        DotSet applied = new DotSet();
        IntStream.rangeClosed(1, 2_000).forEach(counter -> log.append(operation(counter, 100)));
        IntStream.rangeClosed(1, 1_900).forEach(counter -> applied.add(new Dot(WRITER, counter)));
        assertThat(logs.isWorthTrimming()).isTrue();

        log.trim(applied);
        assertThat(log.holds(List.of(new DotRange(WRITER, 1_901, 2_000)))).isTrue();
        assertThat(log.take(List.of(new DotRange(WRITER, 1, 1_700)), Long.MAX_VALUE))
                .isEmpty();
        assertThat(logs.isWorthTrimming()).isFalse();
    }

    @Test
    void anOperationThatRecursIsLoggedOnce() {
        OperationLog log = new LogBudget(Long.MAX_VALUE).open();
        List.of(1, 2, 1, 2).forEach(counter -> log.append(operation(counter, 1)));
        assertThat(log.take(List.of(new DotRange(WRITER, 1, 2)), Long.MAX_VALUE))
                .containsExactly(operation(1, 1), operation(2, 1));
        log.evict(Long.MAX_VALUE);
        assertThat(log.bytes()).isZero();
    }
}
