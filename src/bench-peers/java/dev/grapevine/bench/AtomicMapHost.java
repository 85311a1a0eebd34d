package dev.grapevine.bench;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** One process of an {@link AtomicMapBenchmark}. */
@NullMarked
final class AtomicMapHost {

    private static final VarHandle INT = MethodHandles.byteBufferViewVarHandle(int[].class, ByteOrder.nativeOrder());
    private static final List<String> KEYS =
            IntStream.range(0, 1_000).mapToObj(key -> "order/" + key).toList();
    private static final int HOT_KEY = 0;
    private static final int LEDGER_BYTES_PER_KEY = 1 << 20;

    private final Counters counters;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /**
     * The count of repeated numbers, and then a bit for each number of each key. All processes share this sparse file,
     * so the numbers of a killed one are checked too.
     */
    private final ByteBuffer ledger;

    private AtomicMapHost(Counters counters, ByteBuffer ledger) {
        this.counters = counters;
        this.ledger = ledger;
    }

    /** Takes the kind, the ports of the members, and this member's index. */
    public static void main(String[] args) throws Exception {
        Host.haltOnUncaughtException();
        int index = Integer.parseInt(args[2]);
        Counters counters = Counters.start(Counters.Kind.valueOf(args[0]), Placement.of(args[1], index, index));
        try (FileChannel file = FileChannel.open(
                Path.of(Arguments.passed("ledgers", ""), args[1]),
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE)) {
            long size = Integer.BYTES + (long) KEYS.size() * LEDGER_BYTES_PER_KEY;
            Host.serve(new AtomicMapHost(counters, file.map(FileChannel.MapMode.READ_WRITE, 0, size))::run);
        }
    }

    private String run(String[] command) throws Exception {
        if (command[0].equals("repeats")) {
            return "" + (int) INT.getVolatile(ledger, 0);
        }
        long end = System.nanoTime() + Long.parseLong(command[1]) * 1_000_000;
        return switch (command[0]) {
            case "update" -> time(end, () -> increment(anyKey()));
            case "get" -> time(end, () -> counters.read().accept(KEYS.get(anyKey())));
            case "load" -> load(end, Integer.parseInt(command[2]), Integer.parseInt(command[3]));
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    private static int anyKey() {
        return ThreadLocalRandom.current().nextInt(KEYS.size());
    }

    private void increment(int key) {
        long number = counters.increment().applyAsLong(KEYS.get(key));
        int word = (int) Objects.checkIndex(number / Integer.SIZE * Integer.BYTES, LEDGER_BYTES_PER_KEY);
        int bit = 1 << (int) (number % Integer.SIZE);
        if (((int) INT.getAndBitwiseOr(ledger, Integer.BYTES + key * LEDGER_BYTES_PER_KEY + word, bit) & bit) != 0) {
            INT.getAndAdd(ledger, 0, 1);
        }
    }

    /** The mean, median and p99 microseconds of one caller. */
    private static String time(long end, Runnable call) {
        Samples micros = new Samples();
        long first = System.nanoTime();
        do {
            long start = System.nanoTime();
            call.run();
            micros.add((System.nanoTime() - start) / 1e3);
        } while (System.nanoTime() < end);
        double mean = (System.nanoTime() - first) / 1e3 / micros.values().size();
        return mean + " " + micros.median() + " " + micros.quantile(0.99);
    }

    /** The calls that succeeded before the end, those that failed, and the milliseconds of the longest. */
    private String load(long end, int onHotKey, int onAnyKey) throws InterruptedException, ExecutionException {
        AtomicLong failed = new AtomicLong();
        AtomicLong longest = new AtomicLong();
        List<Callable<Long>> callers =
                new ArrayList<>(Collections.nCopies(onHotKey, () -> call(end, () -> HOT_KEY, failed, longest)));
        callers.addAll(Collections.nCopies(onAnyKey, () -> call(end, AtomicMapHost::anyKey, failed, longest)));
        long succeeded = 0;
        for (Future<Long> caller : threads.invokeAll(callers)) {
            succeeded += caller.get();
        }
        return succeeded + " " + failed + " " + longest.get() / 1e6;
    }

    private long call(long end, IntSupplier keys, AtomicLong failed, AtomicLong longest) {
        long succeeded = 0;
        for (long start = System.nanoTime(); start < end; start = System.nanoTime()) {
            try {
                increment(keys.getAsInt());
                succeeded += System.nanoTime() < end ? 1 : 0;
            } catch (RuntimeException e) {
                failed.incrementAndGet();
                System.err.println("A call failed: " + e);
            }
            longest.accumulateAndGet(System.nanoTime() - start, Math::max);
        }
        return succeeded;
    }
}
