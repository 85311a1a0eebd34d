package dev.grapevine.protocol.stores.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Operation;
import java.util.ArrayDeque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OperationLogTest {

    private static final Origin WRITER = new Origin(new MemberId(0, 1), 1);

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
    void whatItHoldsOfARangeIsWhatWasAppendedAndHasNotGivenWay() {
        for (long seed = 0; seed < 200; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            OperationLog log = new LogBudget(Long.MAX_VALUE).open();
            ArrayDeque<Integer> byAge = new ArrayDeque<>();
            for (int i = 1; i <= 200; i++) {
                if (random.nextInt(4) > 0) {
                    log.append(operation(i, 0));
                    byAge.add(i);
                }
                if (random.nextInt(3) == 0 && !byAge.isEmpty()) {
                    log.evict(1);
                    byAge.remove();
                }
            }
            TreeSet<Integer> held = new TreeSet<>(byAge);
            int from = 1 + random.nextInt(200);
            int to = from + random.nextInt(200);
            List<DotRange> range = List.of(new DotRange(WRITER, from, to));
            assertThat(log.take(range, Long.MAX_VALUE))
                    .as("seed %d", seed)
                    .extracting(operation -> (int) operation.dot().counter())
                    .containsExactlyElementsOf(held.subSet(from, true, to, true));
            assertThat(log.holds(range))
                    .isEqualTo(held.subSet(from, true, to, true).size() == to - from + 1);
            log.evict(Long.MAX_VALUE);
            assertThat(log.bytes()).isZero();
        }
    }
}
