package dev.grapevine.transport;

import dev.grapevine.membership.Address;
import dev.grapevine.tls.TlsStatus;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A bound transport that accepts and opens links. All signals are emitted on the transport's scheduler. */
public interface Endpoint {

    /**
     * Returns the bound address, with the actual port.
     *
     * @return the address
     */
    Address address();

    /**
     * Streams inbound links, each after its handshake has completed.
     *
     * <p>The stream also emits links that this endpoint opened to replace a dialled link; see {@link Link#dialled()}.
     * It supports a single subscriber. Links that arrive before the subscription are refused as not ready.
     *
     * @return the links; completes when the endpoint closes
     */
    Flux<Link> accepted();

    /**
     * Opens a link to an address.
     *
     * @param address the address to dial; its host is resolved on every attempt
     * @return a {@code Mono} that dials on subscription. It emits the link after the handshake, or fails with
     *     {@link LinkRefusedException} within the handshake timeout
     */
    Mono<Link> connect(Address address);

    /**
     * Streams the TLS status of the links.
     *
     * @return the current status, followed by each change. It emits nothing without TLS, and completes when the
     *     endpoint closes
     */
    default Flux<TlsStatus> tls() {
        return Flux.empty();
    }

    /**
     * Closes all links and releases the port. This method is idempotent.
     *
     * <p>Each peer has two seconds to consume the data already sent to it.
     *
     * @return a {@code Mono} that completes when the links are closed and the port is free
     */
    Mono<Void> close();
}
