package dev.grapevine.spring.web;

import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Priority;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of one instance's {@link ReplayBuffer} that another lacks. Times are those of the holder's clock, and 0 means never.
 *
 * @param items in the buffer's order
 */
record BufferCopy<T>(ReplayBuffer.Lineage lineage, long horizon, List<Stream> streams, List<Item<T>> items) {

    /** The state of a {@link ReplayBuffer.Stream}. */
    record Stream(Origin publisher, Priority priority, long evicted, long departedAt, long lostAt) {}

    /** A message, or a gap if there is no value. It names its stream by the position in the copy. */
    record Item<T>(
            int stream,
            long sequence,
            long arrival,
            @Nullable T value) {}
}
