package dev.grapevine.protocol.topics.stream;

import dev.grapevine.membership.Origin;

/**
 * Identifies a stream within the table that holds it.
 *
 * @param origin the publisher
 * @param topic the stream name
 * @param index a small reusable number that is unique among the table's current streams
 * @param number how many streams the table had ever held before this one
 */
public record StreamId(Origin origin, String topic, int index, long number) {}
