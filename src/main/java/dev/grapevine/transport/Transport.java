package dev.grapevine.transport;

import dev.grapevine.membership.Address;
import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Carries frames between members: over RSocket and TCP in production, or over a seeded network in simulations.
 *
 * <p>Each instance serves one node.
 */
public interface Transport {

    /**
     * Returns the scheduler of the event loop, on which the transport emits all signals.
     *
     * <p>The node's protocol core also runs on it, so frames need no thread hop.
     *
     * @return a single-threaded scheduler owned by the transport
     */
    Scheduler scheduler();

    /**
     * Returns the limits of the links.
     *
     * @return the limits
     */
    LinkLimits limits();

    /**
     * Binds an address.
     *
     * @param address the address to listen on; port 0 selects a free port
     * @param handshake the node's side of the link handshake
     * @return a {@code Mono} that binds on subscription. It emits the endpoint, or fails with an error that names the
     *     address
     */
    Mono<Endpoint> bind(Address address, Handshake handshake);

    /**
     * Resolves all IPv4 and IPv6 addresses of a host.
     *
     * @param host a host name or literal address, with a port
     * @return a {@code Mono} that resolves on subscription. It emits at least one address, each with the given port, or
     *     fails if the name is unknown
     */
    Mono<List<Address>> resolve(Address host);

    /**
     * Resolves a host like {@link #resolve}, but without using an older answer or failure from a cache. The default
     * suits a transport that has no cache.
     *
     * @param host a host name or literal address, with a port
     * @param maxAge the maximum age of the answer or failure
     * @return a {@code Mono} that resolves on subscription. It is empty if the result may be older
     */
    default Mono<List<Address>> resolveFresh(Address host, Duration maxAge) {
        return resolve(host);
    }

    /**
     * Returns for how long a name server's cache may omit a node that has started. A node that finds no cluster waits up to
     * this long for an answer with its own address, because an older answer may also omit the running members.
     *
     * @return the delay; by default zero, which suits names that need not list every node
     * @since 0.9.0
     */
    default Duration listingDelay() {
        return Duration.ZERO;
    }

    /**
     * Tests whether a lookup has failed because the name does not exist, as opposed to a name server that gave no answer.
     *
     * @param host the host whose lookup has failed
     * @param failure the error of {@link #resolve} or {@link #resolveFresh}
     * @return a {@code Mono} that emits the answer; by default, whether the failure is an
     *     {@link java.net.UnknownHostException} with the system resolver's text for an unknown name
     */
    default Mono<Boolean> isUnknownName(Address host, Throwable failure) {
        return Mono.just(UnknownNames.isAnswer(failure));
    }

    /**
     * Tests whether a name is this machine's own host name, as opposed to a name that may also list other machines.
     *
     * @param name a host name
     * @return a {@code Mono} that emits the answer; {@code false} by default
     */
    default Mono<Boolean> isOwnHostName(String name) {
        return Mono.just(false);
    }

    /**
     * Resolves the SRV records (RFC 2782) of a DNS service.
     *
     * @param service the fully qualified service name
     * @return a {@code Mono} that resolves on subscription. It emits the host and port of each record, or fails if
     *     there are none
     */
    Mono<List<Address>> resolveService(String service);

    /**
     * Releases the threads after the endpoint has closed.
     *
     * @return a {@code Mono} that completes when the threads have terminated
     */
    Mono<Void> dispose();
}
