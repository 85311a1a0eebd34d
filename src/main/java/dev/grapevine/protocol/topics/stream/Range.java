package dev.grapevine.protocol.topics.stream;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import java.util.List;

/**
 * A range of consecutive sequences of one stream.
 *
 * @param from the first sequence
 * @param to the last sequence, inclusive; not less than {@code from}
 */
public record Range(long from, long to) {

    public static Range of(Publications run) {
        return new Range(run.first(), run.last());
    }

    public long count() {
        return to - from + 1;
    }

    /** Returns the payloads in this range, from a list that starts at sequence {@code first}. */
    public List<Bytes> of(List<Bytes> payloads, long first) {
        return from == first && count() == payloads.size()
                ? payloads
                : payloads.subList((int) (from - first), (int) (to - first) + 1);
    }
}
