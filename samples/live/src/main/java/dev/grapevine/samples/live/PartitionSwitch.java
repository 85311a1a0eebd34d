package dev.grapevine.samples.live;

import dev.grapevine.GrapevineBuilder;
import dev.grapevine.spring.GrapevineBuilderCustomizer;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.rsocket.RSocketTransport;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Mono;

/** Cuts this instance off from the others and heals that. Its web server goes on, so a page can still read and write here. */
@Component
class PartitionSwitch implements GrapevineBuilderCustomizer {

    private volatile PartitionableTransport transport;

    /** A transport serves one node, and this is called for each. */
    @Override
    public void customize(GrapevineBuilder builder) {
        transport = new PartitionableTransport(RSocketTransport.create(LinkLimits.DEFAULT, "live", true, DemoTls.get()));
        builder.transport(transport);
    }

    /** Since when, in milliseconds since 1970; 0 if it is not cut off. */
    long since() {
        return transport.cutSince();
    }

    Mono<Void> cut() {
        return transport.cut();
    }

    Mono<Void> heal() {
        return transport.heal();
    }
}
