package dev.grapevine.samples.live;

import dev.grapevine.GrapevineBuilder;
import dev.grapevine.spring.GrapevineBuilderCustomizer;
import dev.grapevine.tls.Tls;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.rsocket.RSocketTransport;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Mono;

/**
 * Isolates this instance from the cluster or slows down its links. The web server is not affected, so a page can still
 * read and write the local replica.
 */
@Component
class PartitionSwitch implements GrapevineBuilderCustomizer {

    private final String secret;
    private volatile PartitionableTransport transport;

    PartitionSwitch(@Value("${grapevine.secret:}") String secret) {
        this.secret = secret;
    }

    /** Creates a new transport for each node, because a transport cannot be reused. */
    @Override
    public void customize(GrapevineBuilder builder) {
        Tls tls = secret.isBlank() ? null : Tls.secret("live", secret);
        transport = new PartitionableTransport(RSocketTransport.create(LinkLimits.defaults(), "live", true, tls));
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
