package dev.grapevine.runtime.support;

import dev.grapevine.protocol.step.Input;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/** What this node's own users want of its core. Accepted on the node's thread only. */
public final class CommandQueue {

    private final Sinks.Many<Input> sink = Sinks.many().unicast().onBackpressureBuffer();

    /**
     * Hands an input to the core.
     *
     * @param input the input
     * @return false once the node's pipeline has ended: nothing comes of the input, and whoever gave it has to be told
     */
    public boolean accept(Input input) {
        return sink.tryEmitNext(input).isSuccess();
    }

    public Flux<Input> flux() {
        return sink.asFlux();
    }
}
