package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.topic.Priority;
import java.util.function.BooleanSupplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The entry point for messages published on this node. */
public interface PublishIngress {

    /**
     * Publishes a payload. With capacity this happens immediately, before any subscription, so callers must defer the
     * call. Otherwise it happens after subscription, once there is capacity.
     *
     * @param topic the topic
     * @param priority the message's priority
     * @param payload the payload, within the size limit
     * @param feedback whether the call is {@linkplain dev.grapevine.runtime.support.FeedbackDetector feedback}
     * @return see {@link dev.grapevine.topic.Topic#publish}
     */
    Mono<Void> publish(String topic, Priority priority, Bytes payload, boolean feedback);

    /**
     * Publishes a stream of payloads, with backpressure.
     *
     * @param topic the topic
     * @param priority the messages' priority
     * @param payloads the payloads, within the size limit; subscribed to and requested on a delivery thread
     * @param feedback whether the call is {@linkplain dev.grapevine.runtime.support.FeedbackDetector feedback};
     *     constant from the first payload on
     * @return see {@link dev.grapevine.topic.Topic#publishAll}
     */
    Mono<Void> publishAll(String topic, Priority priority, Flux<Bytes> payloads, BooleanSupplier feedback);

    /**
     * Checks a payload against the size limit.
     *
     * @param topic the topic, or the name of a causal topic's stream
     * @param payload the payload
     * @return the payload
     * @throws IllegalArgumentException if it is too large
     */
    Bytes withinLimit(String topic, Bytes payload);
}
