package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.topic.Priority;
import java.util.function.BooleanSupplier;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** A publish call: on subscription drains a source into the core as there is room. */
final class PublishMono extends Mono<Void> {

    private final String topic;
    private final Priority priority;
    private final Flux<Bytes> payloads;
    private final CommandQueue commands;
    private final AdmissionController admission;
    private final Scheduler sources;
    private final BooleanSupplier feedback;

    /**
     * A publish call.
     *
     * @param topic the topic
     * @param priority how urgent the payloads are
     * @param payloads the payloads
     * @param commands the way to the core
     * @param admission says when there is room
     * @param sources where the node's thread has the payloads asked for, and cancelled
     * @param feedback see {@link PublishIngress#publishAll}
     */
    PublishMono(
            String topic,
            Priority priority,
            Flux<Bytes> payloads,
            CommandQueue commands,
            AdmissionController admission,
            Scheduler sources,
            BooleanSupplier feedback) {
        this.topic = topic;
        this.priority = priority;
        this.payloads = payloads;
        this.commands = commands;
        this.admission = admission;
        this.sources = sources;
        this.feedback = feedback;
    }

    @Override
    public void subscribe(CoreSubscriber<? super Void> actual) {
        payloads.subscribe(new PublishSession(topic, priority, actual, commands, admission, sources, feedback));
    }
}
