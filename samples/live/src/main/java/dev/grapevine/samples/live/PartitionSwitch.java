package dev.grapevine.samples.live;

import dev.grapevine.GrapevineBuilder;
import dev.grapevine.spring.GrapevineBuilderCustomizer;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.rsocket.RSocketTransport;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Mono;

/**
 * Isolates this instance from the cluster or slows down its links. The web server is not affected, so a page can still
 * read and write the local replica.
 */
@Component
class PartitionSwitch implements GrapevineBuilderCustomizer {

    private volatile PartitionableTransport transport;

    /** Creates a new transport for each node, because a transport cannot be reused. */
    @Override
    public void customize(GrapevineBuilder builder) {
        transport =
                new PartitionableTransport(RSocketTransport.create(LinkLimits.defaults(), "live", true, DemoTls.get()));
        builder.transport(transport);
    }

    /** Returns the start of the partition in epoch milliseconds, or 0 if there is none. */
    long since() {
        return transport.cutSince();
    }

    Mono<Void> cut() {
        return transport.cut();
    }

    Mono<Void> heal() {
        return transport.heal();
    }

    boolean isSlow() {
        return transport.isSlow();
    }

    void setSlow(boolean slow) {
        transport.setSlow(slow);
    }
}
