package dev.grapevine.simulation.network;

import dev.grapevine.membership.Address;
import dev.grapevine.runtime.link.SeedCoverage;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Handshake;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import java.io.IOException;
import java.util.List;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The transport of a simulated node, for one run of its process. */
public final class SimulatedTransport implements Transport, SeedCoverage {

    private final SimulatedNetwork network;
    private final SimulatedHost host;
    private final Scheduler thread;
    private final boolean areSeedsExhaustive;

    public SimulatedTransport(SimulatedNetwork network, SimulatedHost host) {
        this(network, host, false);
    }

    public SimulatedTransport(SimulatedNetwork network, SimulatedHost host, boolean areSeedsExhaustive) {
        this.network = network;
        this.host = host;
        this.thread = host.thread();
        this.areSeedsExhaustive = areSeedsExhaustive;
    }

    @Override
    public boolean areSeedsExhaustive() {
        return areSeedsExhaustive;
    }

    @Override
    public Scheduler scheduler() {
        return thread;
    }

    @Override
    public LinkLimits limits() {
        return network.limits();
    }

    @Override
    public Mono<Endpoint> bind(Address address, Handshake handshake) {
        return Mono.<Endpoint>fromCallable(() -> {
                    if (!address.equals(host.address())) {
                        throw new IOException("Cannot bind " + address + ": this simulated host is " + host.address());
                    }
                    if (host.acceptor() != null) {
                        throw new IOException("Cannot bind " + address + ": the address is in use");
                    }
                    SimulatedEndpoint endpoint = new SimulatedEndpoint(network, host, handshake);
                    host.open(endpoint);
                    return endpoint;
                })
                .subscribeOn(thread);
    }

    /** Host names need no resolution in the simulated network. */
    @Override
    public Mono<List<Address>> resolve(Address host) {
        return Mono.just(List.of(host));
    }

    @Override
    public Mono<List<Address>> resolveService(String service) {
        return Mono.error(
                new IOException("Cannot resolve " + service + ": the simulated network does not support SRV lookups"));
    }

    @Override
    public Mono<Void> dispose() {
        return Mono.fromRunnable(thread::dispose);
    }
}
