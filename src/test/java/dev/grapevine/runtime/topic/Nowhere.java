package dev.grapevine.runtime.topic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.runtime.ingress.PublishIngress;
import dev.grapevine.topic.Priority;
import java.util.function.BooleanSupplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The way in of a topic that only has subscribers: what is published never ends and goes nowhere. */
final class Nowhere implements PublishIngress {

    @Override
    public Mono<Void> publish(String topic, Priority priority, Bytes payload, boolean feedback) {
        return Mono.never();
    }

    @Override
    public Mono<Void> publishAll(String topic, Priority priority, Flux<Bytes> payloads, BooleanSupplier feedback) {
        return Mono.never();
    }

    @Override
    public Bytes withinLimit(String topic, Bytes payload) {
        return payload;
    }
}
