package dev.grapevine.spring.web;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Priority;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of one instance's {@link ReplayBuffer} that another lacks. Times are those of the holder's clock, and 0 means never.
 *
 * @param items in the buffer's order
 */
record BufferCopy(ReplayBuffer.Lineage lineage, long horizon, List<Stream> streams, List<Item> items) {

    /** The state of a {@link ReplayBuffer.Stream}. */
    record Stream(Origin publisher, Priority priority, long evicted, long departedAt, long lostAt) {}

    /** A message, or a gap if there is no payload. It names its stream by the position in the copy. */
    record Item(
            int stream,
            long sequence,
            long arrival,
            @Nullable Bytes payload) {}
}
