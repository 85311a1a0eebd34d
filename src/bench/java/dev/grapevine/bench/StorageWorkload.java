package dev.grapevine.bench;

import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import reactor.core.publisher.Flux;

/** Numbered writes that cycle through the keys in unsorted order. Their count determines the state to expect. */
final class StorageWorkload {

    static final int VALUE_BYTES = 100;
    static final int ENTRY_BYTES = key(0).length() + VALUE_BYTES;

    private static final int MAX_VERIFIED = 1_000_000;
    private static final int READ_BATCH = 1_000;
    private static final int OFFSETS = 1 << 16;

    /** Values are slices of random text: cheap to make, and Redis cannot compress them. */
    private static final String TEXT = new SplittableRandom(1)
            .ints(OFFSETS + VALUE_BYTES, '!', '~')
            .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
            .toString();

    private final int keys;
    private volatile int written;

    StorageWorkload(int keys, int written) {
        this.keys = keys;
        this.written = written;
    }

    static String key(int index) {
        return "key" + HexFormat.of().toHexDigits(scramble(index));
    }

    private static String value(int number) {
        int offset = scramble(number) & (OFFSETS - 1);
        return TEXT.substring(offset, offset + VALUE_BYTES);
    }

    /** A bijection, so that keys are distinct. */
    private static int scramble(int number) {
        int mixed = number * 0x9E3779B1;
        mixed = (mixed ^ (mixed >>> 15)) * 0x85EBCA6B;
        return mixed ^ (mixed >>> 16);
    }

    int written() {
        return written;
    }

    Flux<Map.Entry<String, String>> next(int count) {
        return Flux.range(written, count).map(this::entry);
    }

    /** The next writes, until {@link System#nanoTime} reaches the deadline. */
    Flux<Map.Entry<String, String>> until(long deadline) {
        return Flux.range(written, Integer.MAX_VALUE - written)
                .takeWhile(number -> System.nanoTime() < deadline)
                .map(this::entry);
    }

    private Map.Entry<String, String> entry(int number) {
        written = number + 1;
        return Map.entry(key(number % keys), value(number));
    }

    /** Fails unless the size is right and each key has its last value. Above a million keys, it takes a sample. */
    void verify(long size, UnaryOperator<List<String>> getAll) {
        int expected = Math.min(keys, written);
        if (size != expected) {
            throw new IllegalStateException("Expected " + expected + " entries, but found " + size);
        }
        int step = 1 + (expected - 1) / MAX_VERIFIED;
        for (int first = 0; first < expected; first += step * READ_BATCH) {
            int[] indexes = IntStream.iterate(first, index -> index < expected, index -> index + step)
                    .limit(READ_BATCH)
                    .toArray();
            List<String> values = getAll.apply(
                    IntStream.of(indexes).mapToObj(StorageWorkload::key).toList());
            for (int i = 0; i < indexes.length; i++) {
                int last = written - 1 - (written - 1 - indexes[i]) % keys;
                if (!value(last).equals(values.get(i))) {
                    throw new IllegalStateException(
                            "%s lacks write %d; its value is %s".formatted(key(indexes[i]), last, values.get(i)));
                }
            }
        }
    }
}
