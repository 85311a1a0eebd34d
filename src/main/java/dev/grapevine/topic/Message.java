package dev.grapevine.topic;

import dev.grapevine.membership.Origin;

/**
 * A value that a member published to a topic.
 *
 * @param topic the topic name
 * @param publisher the member that published the message
 * @param priority the message priority
 * @param sequence the sequence number, consecutive from 1 for each publisher, topic and priority
 * @param value the value
 * @param <T> the value type
 */
public record Message<T>(String topic, Origin publisher, Priority priority, long sequence, T value)
        implements Delivery<T> {}
