package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.crdt.CounterLayout;
import java.math.BigInteger;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.TreeMap;

/**
 * What members have added to a counter and taken away from it in all, by the life of the node that did. Both only rise, so of two
 * tallies the greater figures are the later ones.
 *
 * @param totals by a life's number
 */
public record CounterTotals(TreeMap<Long, Total> totals) {

    /** How tallies become bytes: a life's number and its two totals, 24 bytes together, for each. */
    public static final Codec<CounterTotals> CODEC = new Codec<>() {
        @Override
        public String name() {
            return "tally";
        }

        @Override
        public Bytes encode(CounterTotals value) {
            ByteBuffer out = ByteBuffer.allocate(BYTES * value.totals.size());
            value.totals.forEach(
                    (partId, total) -> out.putLong(partId).putLong(total.up).putLong(total.down));
            return Bytes.wrap(out.array());
        }

        @Override
        public CounterTotals decode(Bytes bytes) {
            ByteBuffer in = bytes.asByteBuffer();
            CounterTotals value = new CounterTotals(new TreeMap<>());
            while (in.hasRemaining()) {
                try {
                    value.totals.put(in.getLong(), new Total(in.getLong(), in.getLong()));
                } catch (BufferUnderflowException e) {
                    throw new IllegalArgumentException("Totals of a counter that end too early", e);
                }
            }
            return value;
        }
    };

    static final int BYTES = CounterLayout.PART_BYTES;

    /**
     * What one life has done.
     *
     * @param up the sum of what it has added, not negative
     * @param down the sum of what it has taken away, not negative
     */
    record Total(long up, long down) {

        static final Total NONE = new Total(0, 0);

        Total {
            if (up < 0 || down < 0) {
                throw new IllegalArgumentException("A counter's totals are not negative: " + up + ", " + down);
            }
        }

        /** Whether one number more can be added without a total that runs over. */
        boolean canAdd(long amount) {
            return amount < 0 ? down <= Long.MAX_VALUE + amount : up <= Long.MAX_VALUE - amount;
        }

        /** One number more, for which there is room. */
        Total plus(long amount) {
            return amount < 0 ? new Total(up, down - amount) : new Total(up + amount, down);
        }

        private Total max(Total other) {
            return new Total(Math.max(up, other.up), Math.max(down, other.down));
        }
    }

    /** The greater figures of both. */
    CounterTotals max(CounterTotals other) {
        CounterTotals merged = new CounterTotals(new TreeMap<>(totals));
        other.totals.forEach((partId, total) -> merged.totals.merge(partId, total, Total::max));
        return merged;
    }

    /**
     * What is left of these totals beyond others.
     *
     * @throws ArithmeticException if it is beyond the range of a long
     */
    long valueAbove(CounterTotals floors) {
        BigInteger sum = BigInteger.ZERO; // one life may have added more than a long holds, and another taken it away
        for (var entry : totals.entrySet()) {
            Total floor = floors.totals.getOrDefault(entry.getKey(), Total.NONE);
            long up = Math.max(0, entry.getValue().up - floor.up);
            long down = Math.max(0, entry.getValue().down - floor.down);
            sum = sum.add(BigInteger.valueOf(up - down));
        }
        return sum.longValueExact();
    }
}
