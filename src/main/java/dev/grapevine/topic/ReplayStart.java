package dev.grapevine.topic;

import dev.grapevine.membership.Origin;

/**
 * Where the {@linkplain Topic#replay replay} of one publisher's messages of one priority begins and ends.
 *
 * @param publisher the publisher
 * @param priority the priority
 * @param first the sequence number of the first replayed message; earlier ones are no longer retained. If the
 *     publisher has forgotten the topic, some of those numbers may never have been used
 * @param live the sequence number at which a subscription from {@link Start#NOW} would have started. It equals
 *     {@code first} if nothing is replayed
 */
public record ReplayStart(Origin publisher, Priority priority, long first, long live) {}
