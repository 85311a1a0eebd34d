package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.crdt.CounterLayout;
import java.math.BigInteger;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.TreeMap;

/**
 * The state of a PN-counter: the sums of increments and decrements, per part. A part has a single writer, one epoch of
 * one member. Both sums only grow, so two states merge by taking the maximum.
 *
 * @param totals the sums by part id
 */
public record CounterTotals(TreeMap<Long, Total> totals) {

    /** Encodes each part as its id and its two sums, 24 bytes in total. */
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
                    throw new IllegalArgumentException(
                            "Counter totals must be a multiple of " + BYTES + " bytes long, but had " + bytes.length(),
                            e);
                }
            }
            return value;
        }
    };

    static final int BYTES = CounterLayout.PART_BYTES;

    /**
     * The sums of one part.
     *
     * @param up the sum of the increments, not negative
     * @param down the sum of the decrements, not negative
     */
    record Total(long up, long down) {

        static final Total NONE = new Total(0, 0);

        Total {
            if (up < 0 || down < 0) {
                throw new IllegalArgumentException(
                        "Counter totals must not be negative, but were " + up + " and " + down);
            }
        }

        /** Returns whether the amount can be added without overflow. */
        boolean canAdd(long amount) {
            return amount < 0 ? down <= Long.MAX_VALUE + amount : up <= Long.MAX_VALUE - amount;
        }

        /** Returns these sums with the amount added. The caller must check {@link #canAdd} first. */
        Total plus(long amount) {
            return amount < 0 ? new Total(up, down - amount) : new Total(up + amount, down);
        }

        private Total max(Total other) {
            return new Total(Math.max(up, other.up), Math.max(down, other.down));
        }
    }

    /** Merges two states by taking the maximum of each sum. */
    CounterTotals max(CounterTotals other) {
        CounterTotals merged = new CounterTotals(new TreeMap<>(totals));
        other.totals.forEach((partId, total) -> merged.totals.merge(partId, total, Total::max));
        return merged;
    }

    /**
     * Returns the counter's value: these totals minus the floors that a reset recorded.
     *
     * @throws ArithmeticException if the value overflows a long
     */
    long valueAbove(CounterTotals floors) {
        BigInteger sum = BigInteger.ZERO; // intermediate sums may overflow a long although the result fits
        for (var entry : totals.entrySet()) {
            Total floor = floors.totals.getOrDefault(entry.getKey(), Total.NONE);
            long up = Math.max(0, entry.getValue().up - floor.up);
            long down = Math.max(0, entry.getValue().down - floor.down);
            sum = sum.add(BigInteger.valueOf(up - down));
        }
        return sum.longValueExact();
    }
}
