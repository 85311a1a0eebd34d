package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The entries of the member table, in one array sorted by origin. In a large cluster nearly every member is alive in
 * incarnation 0. Such a member is stored as its {@link Member} and costs one reference; only the others have a
 * {@link MemberRecord}.
 *
 * <p>A lookup starts at the expected position of a random id (interpolation search; Perl, Itai and Avni, 1978: log log
 * n accesses, each a possible cache miss) and continues as a binary search, so chosen ids cost at most twice as much as
 * that. An insert shifts the following entries, at most 40 KB for 10,000 members, which is faster than maintaining a
 * tree.
 */
final class Roster {

    private static final int FIRST_CAPACITY = 16;

    /** Each entry is a {@link Member} that is alive in incarnation 0, or a {@link MemberRecord}. */
    private Object[] entries = new Object[FIRST_CAPACITY];

    private int size;

    /** Caches the last lookup, because a claim's subject is looked up several times per step. */
    private @Nullable Origin sought;

    private int found;

    int size() {
        return size;
    }

    /** Returns the index of the origin, or {@code -(insertion point) - 1}. */
    int find(Origin origin) {
        if (!origin.equals(sought)) {
            found = search(origin);
            sought = origin;
        }
        return found;
    }

    private int search(Origin origin) {
        int low = 0;
        int high = size - 1;
        int guess = expected(origin);
        // Gallop from the guess in doubling strides (Bentley and Yao, 1976). For random ids the guess is typically off
        // by half the square root of the size.
        int stride = 1 + (int) Math.sqrt(size) / 4;
        while (low <= high) {
            int order = origin(guess).compareTo(origin);
            if (order == 0) {
                return guess;
            }
            if (order < 0) {
                low = guess + 1;
                guess = Math.min(guess + stride, (low + high) >>> 1);
            } else {
                high = guess - 1;
                guess = Math.max(guess - stride, (low + high) >>> 1);
            }
            stride <<= 1;
        }
        return -low - 1;
    }

    /** Returns the index that the origin would have if ids were evenly distributed, or 0 if there are no entries. */
    private int expected(Origin origin) {
        return (int) (((origin.id().high() >>> 32) * size) >>> 32);
    }

    Origin origin(int index) {
        Object entry = entries[index];
        return entry instanceof MemberRecord record ? record.origin : ((Member) entry).origin();
    }

    /** Returns the record at the index, or null if the entry is a plain member. */
    @Nullable MemberRecord recordAt(int index) {
        return entries[index] instanceof MemberRecord record ? record : null;
    }

    /** Returns the member at the index if it is present, with or without a record. */
    @Nullable Member presentAt(int index) {
        Object entry = entries[index];
        if (entry instanceof MemberRecord record) {
            return record.isPresent() ? record.member : null;
        }
        return (Member) entry;
    }

    /** Returns the record at the index, or a temporary one if the entry is a plain member. */
    MemberRecord copyAt(int index) {
        Object entry = entries[index];
        return entry instanceof MemberRecord record ? record : MemberRecord.of((Member) entry);
    }

    /** Returns the hash of the present member at the index. */
    long hashAt(int index) {
        Object entry = entries[index];
        return entry instanceof MemberRecord record ? record.hash : ViewHash.hashOf((Member) entry);
    }

    void insert(int index, MemberRecord record) {
        sought = null;
        if (size == entries.length) {
            // Grow by a quarter, so a table of thousands does not leave half of its array empty.
            entries = Arrays.copyOf(entries, size + Math.max(FIRST_CAPACITY, size / 4));
        }
        System.arraycopy(entries, index, entries, index + 1, size - index);
        entries[index] = record;
        size++;
    }

    /** Replaces a plain member with its record. */
    void unfold(int index, MemberRecord record) {
        entries[index] = record;
    }

    /** Replaces a record, which must hold no further state, with its plain member. */
    void fold(int index, Member member) {
        entries[index] = member;
    }

    void remove(int index) {
        sought = null;
        size--;
        System.arraycopy(entries, index + 1, entries, index, size - index);
        Arrays.fill(entries, size, size + 1, null);
    }
}
