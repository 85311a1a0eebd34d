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

    /** Builds the index of sorted keys. */
    static byte[] of(byte[][] keys) {
        if (keys.length == 0) {
            return new byte[1];
        }
        int common = common(keys[0], keys[keys.length - 1]);
        byte[] heads = new byte[1 + common + HEAD_BYTES * keys.length];
        heads[0] = (byte) common;
        System.arraycopy(keys[0], 0, heads, 1, common);
        for (int i = 0; i < keys.length; i++) {
            LONG.set(heads, 1 + common + HEAD_BYTES * i, head(keys[i], common));
        }
        return heads;
    }

    private static int common(byte[] first, byte[] last) {
        int mismatch = Arrays.mismatch(first, last);
        return Math.min(mismatch < 0 ? Math.max(0, first.length - HEAD_BYTES) : mismatch, MAX_PREFIX);
    }

    /** Returns the index with one more key at the given position. */
    static byte[] inserted(byte[] heads, int index, byte[] key, byte[][] keys) {
        int common = heads[0];
        if (compareCommon(heads, key) != 0) {
            return of(keys);
        }
        byte[] more = new byte[heads.length + HEAD_BYTES];
        int at = 1 + common + HEAD_BYTES * index;
        System.arraycopy(heads, 0, more, 0, at);
        LONG.set(more, at, head(key, common));
        System.arraycopy(heads, at, more, at + HEAD_BYTES, heads.length - at);
        return more;
    }

    /**
     * Returns up to eight bytes from an offset, zero-padded. Heads order like their keys, except for trailing zeros.
     */
    private static long head(byte[] key, int from) {
        if (key.length - from >= HEAD_BYTES) {
            return (long) LONG.get(key, from);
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
        return Arrays.compareUnsigned(key, 0, Math.min(key.length, common), heads, 1, 1 + common);
    }

    /**
     * Searches for a key.
     *
     * @param keys the keys that the heads index
     * @param from the first position to search
     * @return the position or insertion point, encoded as by {@link Arrays#binarySearch(Object[], Object)}
     */
    static int indexOf(byte[] heads, byte[][] keys, byte[] key, int from) {
        int common = heads[0];
        int count = (heads.length - 1 - common) / HEAD_BYTES;
        int order = compareCommon(heads, key);
        if (order != 0 || from >= count) {
            return -(order < 0 ? from : Math.max(from, count)) - 1;
        }
        long head = head(key, common);
        int low = from;
        for (int high = count; low < high; ) {
            int middle = (low + high) >>> 1;
            boolean isLess = Long.compareUnsigned(headAt(heads, middle), head) < 0;
            low = isLess ? middle + 1 : low;
            high = isLess ? high : middle;
        }
        for (; low < count && headAt(heads, low) == head; low++) {
            int byKey = Arrays.compareUnsigned(keys[low], key);
            if (byKey >= 0) {
                return byKey == 0 ? low : -low - 1;
            }
        }
        return -low - 1;
    }

    private static long headAt(byte[] heads, int index) {
        return (long) LONG.get(heads, 1 + heads[0] + HEAD_BYTES * index);
    }
}
