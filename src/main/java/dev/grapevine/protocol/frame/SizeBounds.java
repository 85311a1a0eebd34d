package dev.grapevine.protocol.frame;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.membership.Origin;
import org.jspecify.annotations.Nullable;

/** Cheap upper bounds for the encoded size of frame components. */
final class SizeBounds {

    private static final int MAX_UTF8_BYTES_PER_CHAR = 3;

    /** A member id and three varints: the epoch, the run and the number of ranges beyond it. */
    private static final int MAX_RUN_BYTES = 16 + 9 + 9 + 3;

    /** Two varints. */
    private static final int MAX_RANGE_BYTES = 18;

    /** A member id and an epoch. */
    static final int ORIGIN = 16 + 9;

    private SizeBounds() {}

    /** Returns an upper bound for a string, which is three times the actual size for ASCII. */
    static int text(String text) {
        return MAX_UTF8_BYTES_PER_CHAR * text.length();
    }

    /** Returns an upper bound for a cursor. */
    static int cursor(AntiEntropyFrame.@Nullable Cursor cursor) {
        return cursor == null ? 1 : 40 + cursor.key().length();
    }

    /** Returns an upper bound for a causal context. */
    static int context(CausalContext context) {
        int origins = context.activeRuns().counters().size() + context.settled().size();
        Origin last = null;
        for (DotRange range : context.activeCloud()) {
            origins += range.origin().equals(last) ? 0 : 1;
            last = range.origin();
        }
        int spared = context.forgotten().spared().size();
        return 26 + MAX_RUN_BYTES * origins + MAX_RANGE_BYTES * context.cloudRanges() + ORIGIN * spared;
    }
}
