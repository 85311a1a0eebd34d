package dev.grapevine.runtime.topic;

import dev.grapevine.codec.Codec;
import dev.grapevine.topic.SubscriberOptions;

/** A view of a topic with another codec or other subscriber options. */
record TopicView<T>(TopicChannel<?> channel, Codec<T> codec, SubscriberOptions options) implements BaseTopic<T> {

    @Override
    public String name() {
        return channel.name();
    }
}
