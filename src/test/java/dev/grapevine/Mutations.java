package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.sun.management.ThreadMXBean;
import dev.grapevine.bytes.Bytes;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a parser reads or rejects damaged copies of valid inputs. Its cost is measured in the CPU time and the
 * allocations of its thread, which do not depend on the machine's load. {@code -Dgrapevine.mutation.seed} selects
 * other inputs.
 */
@NullMarked
public final class Mutations {
    private static final long SEED = Long.getLong("grapevine.mutation.seed", 1);
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final Duration MAX_CPU = Duration.ofMillis(500);
    private static final Duration HANG = Duration.ofMinutes(10);

    /** The heap that a byte of input may cost. Member labels of one letter and no value cost the most. */
    private static final int MAX_FACTOR = 48;

    private final Random random = new Random(SEED);
    private final Function<Bytes, @Nullable Object> parser;
    private Predicate<RuntimeException> isRejection = error -> false;
    private int overhead = 32 << 10;
    private int inputs = TestScale.size(2_000, 100_000);
    private volatile Bytes current = Bytes.EMPTY;

    private Mutations(Function<Bytes, @Nullable Object> parser) {
        this.parser = parser;
    }

    /** The parser returns null for a rejection. If its format has a checksum, the function adds a valid one. */
    public static Mutations of(Function<Bytes, @Nullable Object> parser) {
        return new Mutations(parser);
    }

    /** Accepts the exception that the parser's caller handles, if it contains this text. */
    public Mutations rejectedBy(Class<? extends RuntimeException> type, String text) {
        isRejection = error -> type.isInstance(error) && error.toString().contains(text);
        return this;
    }

    /** Sets the bytes that the parser may allocate for an input of any length. */
    public Mutations overhead(int bytes) {
        overhead = bytes;
        return this;
    }

    public Mutations inputs(int reduced, int full) {
        inputs = TestScale.size(reduced, full);
        return this;
    }

    public void verify(Bytes... valid) {
        verify(Stream.of(valid));
    }

    public void verify(Stream<Bytes> valid) {
        List<Bytes> corpus = valid.toList();
        assertThat(corpus).allMatch(this::reads, "is valid");
        long read = assertTimeoutPreemptively(
                HANG,
                () -> Stream.generate(() -> mutate(corpus))
                        .filter(input -> !corpus.contains(input))
                        .limit(inputs)
                        .filter(this::reads)
                        .count(),
                this::describe);
        // Mutations that all stop at a checksum test nothing.
        assertThat(read).as("inputs that were read").isBetween(inputs / 50L, inputs - inputs / 50L);
    }

    /** Checks one input, and returns whether it was read. */
    public boolean reads(Bytes input) {
        current = input;
        for (int attempt = 1; ; attempt++) {
            long nanos = -THREADS.getCurrentThreadCpuTime();
            long bytes = -THREADS.getCurrentThreadAllocatedBytes();
            boolean isRead = parse(input);
            bytes += THREADS.getCurrentThreadAllocatedBytes();
            nanos += THREADS.getCurrentThreadCpuTime();
            if (bytes <= overhead + (long) MAX_FACTOR * input.length() && nanos <= MAX_CPU.toNanos()) {
                return isRead;
            } else if (attempt == 3) { // earlier ones may have loaded or generated classes
                throw new AssertionError(describe() + " took " + bytes + " bytes and " + nanos + " ns");
            }
        }
    }

    private boolean parse(Bytes input) {
        try {
            return parser.apply(input) != null;
        } catch (Throwable error) {
            if (error instanceof RuntimeException exception && isRejection.test(exception)) {
                return false;
            }
            throw new AssertionError(describe(), error);
        }
    }

    private String describe() {
        return "Seed " + SEED + ", input " + HexFormat.of().formatHex(current.toArray());
    }

    private Bytes mutate(List<Bytes> corpus) {
        byte[] bytes = corpus.get(random.nextInt(corpus.size())).toArray();
        for (int left = random.nextInt(4); left >= 0 && bytes.length > 0; left--) {
            bytes = mutate(bytes, corpus.get(random.nextInt(corpus.size())).toArray());
        }
        return Bytes.wrap(bytes);
    }

    private byte[] mutate(byte[] bytes, byte[] other) {
        int at = random.nextInt(random.nextBoolean() ? bytes.length : Math.min(bytes.length, 60));
        int end = Math.min(bytes.length, at + 1 + random.nextInt(10));
        int length = bytes.length;
        switch (random.nextInt(9)) {
            case 0 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
            case 1 -> bytes[at] = (byte) random.nextInt();
            case 2 -> bytes[at] += (byte) (random.nextBoolean() ? 1 : -1);
            case 3 -> Arrays.fill(bytes, at, end, (byte) 0xff);
            case 4 -> Arrays.fill(bytes, at, end, (byte) (random.nextBoolean() ? 0 : 0x7f));
            case 5 -> length = at;
            case 6 -> length += random.nextInt(20);
            case 7 -> {
                System.arraycopy(bytes, end, bytes, at, length - end);
                length -= end - at;
            }
            default -> {
                int from = at < other.length && random.nextBoolean() ? at : random.nextInt(other.length);
                System.arraycopy(other, from, bytes, at, Math.min(40, Math.min(other.length - from, length - at)));
            }
        }
        return Arrays.copyOf(bytes, length);
    }
}
