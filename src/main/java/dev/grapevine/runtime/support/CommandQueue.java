package dev.grapevine.runtime.support;

import dev.grapevine.protocol.step.Input;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/** Queues the inputs that local callers submit to the protocol core. Confined to the event loop. */
public final class CommandQueue {

    private final Sinks.Many<Input> sink = Sinks.many().unicast().onBackpressureBuffer();

    /**
     * Submits an input to the core.
     *
     * @param input the input
     * @return false if the node's pipeline has terminated; the input is then discarded, and its caller must be notified
     */
    public boolean accept(Input input) {
        return sink.tryEmitNext(input).isSuccess();
    }

    public Flux<Input> flux() {
        return sink.asFlux();
    }
}
