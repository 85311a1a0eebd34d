package dev.grapevine.samples.live;

import dev.grapevine.membership.Address;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.tls.TlsStatus;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Handshake;
import dev.grapevine.transport.Link;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.LinkRefusedException;
import dev.grapevine.transport.Transport;
import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * A transport that simulates a network partition. Between {@link #cut()} and {@link #heal()} its port and links are
 * closed and outgoing connections fail. The node keeps running and sees an ordinary network failure.
 * It can also {@linkplain DelayedLink slow down} its links.
 */
final class PartitionableTransport implements Transport {

    private final Transport delegate;
    private volatile PartitionableEndpoint endpoint;
    private volatile boolean slow;

    PartitionableTransport(Transport delegate) {
        this.delegate = delegate;
    }

    /** Returns the start of the partition in epoch milliseconds, or 0 if there is none. */
    long cutSince() {
        return endpoint.cutSince;
    }

    Mono<Void> cut() {
        return Mono.defer(() -> endpoint.cut());
    }

    Mono<Void> heal() {
        return Mono.defer(() -> endpoint.heal());
    }

    boolean isSlow() {
        return slow;
    }

    void setSlow(boolean slow) {
        this.slow = slow;
    }

    private Link delayed(Link link) {
        return new DelayedLink(link, this::isSlow, scheduler());
    }

    @Override
    public Scheduler scheduler() {
        return delegate.scheduler();
    }

    @Override
    public LinkLimits limits() {
        return delegate.limits();
    }

    @Override
    public Mono<Endpoint> bind(Address address, Handshake handshake) {
        return delegate.bind(address, handshake).map(bound -> endpoint = new PartitionableEndpoint(bound, handshake));
    }

    @Override
    public Mono<List<Address>> resolve(Address host) {
        return delegate.resolve(host);
    }

    @Override
    public Mono<List<Address>> resolveFresh(Address host, Duration maxAge) {
        return delegate.resolveFresh(host, maxAge);
    }

    @Override
    public Mono<Boolean> isOwnHostName(String name) {
        return delegate.isOwnHostName(name);
    }

    @Override
    public Mono<List<Address>> resolveService(String service) {
        return delegate.resolveService(service);
    }

    @Override
    public Mono<Void> dispose() {
        return delegate.dispose();
    }

    private final class PartitionableEndpoint implements Endpoint {

        private final Address address;
        private final Handshake handshake;
        private final Sinks.Many<Endpoint> bound = Sinks.many().replay().latest();
        private volatile Endpoint current;
        private volatile long cutSince;

        PartitionableEndpoint(Endpoint first, Handshake handshake) {
            this.address = first.address();
            this.handshake = handshake;
            use(first);
        }

        private void use(Endpoint next) {
            current = next;
            cutSince = 0;
            bound.emitNext(next, Sinks.EmitFailureHandler.FAIL_FAST);
        }

        Mono<Void> cut() {
            if (cutSince == 0) {
                cutSince = System.currentTimeMillis();
            }
            return current.close();
        }

        /** Binds the port again, after waiting for the asynchronous close to release it. */
        Mono<Void> heal() {
            return cutSince == 0
                    ? Mono.empty()
                    : current.close()
                            .then(delegate.bind(address, handshake))
                            .doOnNext(this::use)
                            .then();
        }

        @Override
        public Address address() {
            return address;
        }

        @Override
        public Flux<Link> accepted() {
            return bound.asFlux().concatMap(Endpoint::accepted).map(PartitionableTransport.this::delayed);
        }

        @Override
        public Flux<TlsStatus> tls() {
            return bound.asFlux().switchMap(Endpoint::tls);
        }

        @Override
        public Mono<Link> connect(Address peer) {
            return Mono.defer(() -> cutSince == 0
                    ? current.connect(peer).map(PartitionableTransport.this::delayed)
                    : Mono.error(new LinkRefusedException(
                            DialFailure.UNREACHABLE, "Cannot connect to " + peer + ": simulated partition", null)));
        }

        @Override
        public Mono<Void> close() {
            bound.tryEmitComplete();
            return current.close();
        }
    }
}
