package dev.grapevine.crdt;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * A compact search index for the sorted keys of a tree node. One array holds their common prefix and the next eight
 * bytes (the head) of each key, so that a search rarely touches the keys themselves, which are scattered in memory
 * (Graefe and Larson, "B-tree indexes and CPU caches", 2001).
 */
final class KeyHeads {

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private static final int HEAD_BYTES = Long.BYTES;

    /** The first byte holds the length of the common prefix. */
    private static final int MAX_PREFIX = Byte.MAX_VALUE;

    private KeyHeads() {}

    /** Builds the index of the first {@code count} keys, which are sorted, with room for as many as the array holds. */
    static byte[] of(byte[][] keys, int count) {
        if (count == 0) {
            return new byte[1 + HEAD_BYTES * keys.length];
        }
        int common = common(keys[0], keys[count - 1]);
        byte[] heads = new byte[1 + common + HEAD_BYTES * keys.length];
        heads[0] = (byte) common;
        System.arraycopy(keys[0], 0, heads, 1, common);
        for (int i = 0; i < count; i++) {
            LONG.set(heads, 1 + common + HEAD_BYTES * i, head(keys[i], common));
        }
        return heads;
    }

    private static int common(byte[] first, byte[] last) {
        int mismatch = Arrays.mismatch(first, last);
        return Math.min(mismatch < 0 ? Math.max(0, first.length - HEAD_BYTES) : mismatch, MAX_PREFIX);
    }

    /** Returns a copy with room for a number of keys. */
    static byte[] copyOf(byte[] heads, int slots) {
        return Arrays.copyOf(heads, offset(heads, slots));
    }

    /**
     * Adds the key that was inserted at a position, which makes {@code count} keys.
     *
     * @return the same array, which must have room, or a new one if the common prefix has changed
     */
    static byte[] insert(byte[] heads, byte[][] keys, int count, int index) {
        if (compareCommon(heads, keys[index]) != 0) {
            return of(keys, count);
        }
        int at = offset(heads, index);
        if (index < count - 1) {
            System.arraycopy(heads, at, heads, at + HEAD_BYTES, HEAD_BYTES * (count - 1 - index));
        }
        LONG.set(heads, at, head(keys[index], heads[0]));
        return heads;
    }

    /** Removes the key at a position in place, which leaves {@code count} keys. */
    static void remove(byte[] heads, int count, int index) {
        int at = offset(heads, index);
        System.arraycopy(heads, at + HEAD_BYTES, heads, at, HEAD_BYTES * (count - index));
    }

    /**
     * Returns up to eight bytes from an offset, zero-padded. Heads order like their keys, except for trailing zeros.
     */
    private static long head(byte[] key, int from) {
        if (key.length - from >= HEAD_BYTES) {
            return (long) LONG.get(key, from);
        }
        if (key.length >= HEAD_BYTES && from < key.length) {
            return (long) LONG.get(key, key.length - HEAD_BYTES) << (Byte.SIZE * (from + HEAD_BYTES - key.length));
        }
        long head = 0;
        for (int i = from; i < from + HEAD_BYTES; i++) {
            head = head << 8 | (i < key.length ? key[i] & 0xff : 0);
        }
        return head;
    }

    /** Compares a key with the common prefix; returns 0 if it starts with the prefix. */
    private static int compareCommon(byte[] heads, byte[] key) {
        int common = heads[0];
        int shared = Math.min(key.length, common);
        int at = 0; // prefixes are too short for Arrays.compareUnsigned to pay off
        while (at + Long.BYTES <= shared && (long) LONG.get(key, at) == (long) LONG.get(heads, 1 + at)) {
            at += Long.BYTES;
        }
        while (at < shared && key[at] == heads[1 + at]) {
            at++;
        }
        return at < shared ? Byte.compareUnsigned(key[at], heads[1 + at]) : shared - common;
    }

    /**
     * Searches for a key.
     *
     * @param keys the keys that the heads index
     * @param count the number of keys
     * @param from the first position to search
     * @return the position or insertion point, encoded as by {@link Arrays#binarySearch(Object[], Object)}
     */
    static int indexOf(byte[] heads, byte[][] keys, int count, byte[] key, int from) {
        int order = compareCommon(heads, key);
        if (order != 0 || from >= count) {
            return -(order < 0 ? from : Math.max(from, count)) - 1;
        }
        long head = head(key, heads[0]);
        if (Long.compareUnsigned(headAt(heads, count - 1), head) < 0) { // as for each key of a sorted load
            return -count - 1;
        }
        int low = lowerBound(heads, head, from, count - 1);
        for (; low < count && headAt(heads, low) == head; low++) {
            int byKey = Arrays.compareUnsigned(keys[low], key);
            if (byKey >= 0) {
                return byKey == 0 ? low : -low - 1;
            }
        }
        return -low - 1;
    }

    /** Returns the first position in a range whose head is not less than a key's, or {@code to}. Ignores the prefix. */
    static int lowerBound(byte[] heads, byte[] key, int from, int to) {
        return lowerBound(heads, head(key, heads[0]), from, to);
    }

    /** Has no branch that depends on the heads, because the processor would mispredict every other one. */
    private static int lowerBound(byte[] heads, long head, int from, int to) {
        int low = from;
        for (int left = to - from + 1; left > 1; left -= left >>> 1) {
            int half = left >>> 1;
            low += half & lessMask(headAt(heads, low + half - 1), head);
        }
        return low;
    }

    /** Returns -1 if a head is less than another, and otherwise 0: the borrow of their unsigned subtraction. */
    private static int lessMask(long head, long other) {
        return (int) (((~head & other) | (~(head ^ other) & (head - other))) >> 63);
    }

    private static long headAt(byte[] heads, int index) {
        return (long) LONG.get(heads, offset(heads, index));
    }

    private static int offset(byte[] heads, int index) {
        return 1 + heads[0] + HEAD_BYTES * index;
    }
}
