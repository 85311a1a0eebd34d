package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.topic.Priority;
import java.util.function.BooleanSupplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The way in for what is published on this node. */
public interface PublishIngress {

    /**
     * Publishes a payload: now, if there is room, and otherwise on subscription, once there is. So callers defer it.
     *
     * @param topic the topic
     * @param priority how urgent it is
     * @param payload the payload, within the limit
     * @param feedback whether the call is {@linkplain dev.grapevine.runtime.support.FeedbackDetector feedback}
     * @return see {@link dev.grapevine.topic.Topic#publish}
     */
    Mono<Void> publish(String topic, Priority priority, Bytes payload, boolean feedback);

    /**
     * Publishes payloads as there is room.
     *
     * @param topic the topic
     * @param priority how urgent they are
     * @param payloads the payloads, within the limit; subscribed to and asked on a delivery thread
     * @param feedback whether the call is {@linkplain dev.grapevine.runtime.support.FeedbackDetector feedback}; constant from the first payload on
     * @return see {@link dev.grapevine.topic.Topic#publishAll}
     */
    Mono<Void> publishAll(String topic, Priority priority, Flux<Bytes> payloads, BooleanSupplier feedback);

    /**
     * Checks a payload against the limit.
     *
     * @param topic the topic, or the name of a causal topic's stream
     * @param payload the payload
     * @return the payload
     * @throws IllegalArgumentException if it is too long
     */
    Bytes withinLimit(String topic, Bytes payload);
}
