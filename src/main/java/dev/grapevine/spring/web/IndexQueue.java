package dev.grapevine.spring.web;

import java.util.function.LongPredicate;

/** Ascending indexes into a {@link ReplayBuffer}, which are removed in the order in which they were added. */
final class IndexQueue {

    /** A ring whose length is a power of two. */
    private long[] slots = new long[1];

    private int head;
    private int size;

    boolean isEmpty() {
        return size == 0;
    }

    void add(long index) {
        if (size == slots.length) {
            resize(2 * size);
        }
        slots[(head + size++) & (slots.length - 1)] = index;
    }

    long remove() {
        long oldest = get(0);
        head = (head + 1) & (slots.length - 1);
        if (--size < slots.length / 4) {
            resize(slots.length / 2);
        }
        return oldest;
    }

    /** Returns the first index that meets a condition which all later ones meet too, or {@code Long.MAX_VALUE}. */
    long first(LongPredicate condition) {
        int position = search(condition);
        return position < size ? get(position) : Long.MAX_VALUE;
    }

    /** Returns the last index below a limit, or -1. */
    long lastBefore(long limit) {
        int position = search(index -> index >= limit);
        return position > 0 ? get(position - 1) : -1;
    }

    private int search(LongPredicate condition) {
        if (size == 0 || !condition.test(get(size - 1))) {
            return size; // the usual case: the client has caught up
        }
        int low = 0;
        int high = size - 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (condition.test(get(middle))) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    private long get(int position) {
        return slots[(head + position) & (slots.length - 1)];
    }

    private void resize(int length) {
        long[] resized = new long[length];
        for (int position = 0; position < size; position++) {
            resized[position] = get(position);
        }
        slots = resized;
        head = 0;
    }
}
