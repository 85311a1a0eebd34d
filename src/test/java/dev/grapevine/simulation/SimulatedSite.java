package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.runtime.Environment;
import dev.grapevine.simulation.network.FrameCarrier;
import dev.grapevine.simulation.network.SimulatedHost;
import dev.grapevine.simulation.network.SimulatedTransport;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Handshake;
import dev.grapevine.transport.Link;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import dev.grapevine.wire.Hello;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Hosts that any node can occupy, and a DNS. Each process caches answers for 30 s and failures for 10 s, as the JDK
 * does, and cannot bypass its cache.
 */
final class SimulatedSite {

    private final SimulationContext context;
    private final Map<String, List<Address>> records = new TreeMap<>();
    private int starts;

    /** Whether hellos lack their extension, as over a custom transport. */
    boolean omitsExtension;

    /** How long lookups take to fail while the name server is paused, or null while it answers. */
    @Nullable Duration resolverTimeout;

    /** Whether the name server answers with an error. */
    boolean isDnsFailing;

    /** What the transport reports, which is 35 s on Kubernetes. */
    Duration listingDelay = Duration.ZERO;

    private final Map<Address, Supplier<Address>> balancers = new HashMap<>();

    SimulatedSite(long seed, int hosts) {
        context = new SimulationContext(seed, "run the test again", LinkLimits.defaults(), FrameCarrier.encoding());
        IntStream.range(0, hosts).forEach(i -> context.addHost());
    }

    /** Makes a name resolve to these hosts. */
    void list(String name, int... hosts) {
        records.put(name, IntStream.of(hosts).mapToObj(i -> host(i).address()).toList());
    }

    /** Returns a virtual address that forwards each connection to the host that is supplied for it. */
    String balancer(IntSupplier backend) {
        Address address = new Address("node-balancer" + balancers.size(), 7946);
        balancers.put(address, () -> host(backend.getAsInt()).address());
        return address.toString();
    }

    Grapevine start(int host, String... seeds) {
        return start(host, builder -> builder.seeds(seeds));
    }

    Grapevine start(int index, UnaryOperator<GrapevineBuilder> setup) {
        return start(build(index, setup));
    }

    Grapevine start(Grapevine node) {
        node.start().subscribe(started -> {}, context.network()::broken);
        return node;
    }

    Grapevine build(int index, UnaryOperator<GrapevineBuilder> setup) {
        SimulatedHost host = host(index);
        if (host.process().isKilled()) {
            host.restart(context.scheduler().hostProcess(index));
        }
        Scheduler users = host.process().parallel();
        SimulationScheduler time = context.scheduler();
        SimulationRandom random = SimulationRandom.derive(context.seed(), "start " + starts++);
        return setup.apply(Grapevine.builder("orders")
                        .bind(host.address().toString())
                        .trustedNetwork(true)
                        .transport(new CachingTransport(new SimulatedTransport(context.network(), host)))
                        .environment(new Environment(
                                users, users, users, time::nanos, () -> 1 + time.nanos() / 1_000_000, random)))
                .build();
    }

    void crash(int host) {
        context.network().crash(host(host));
    }

    /** Drops all traffic between the hosts below an index and the others. */
    void partition(int boundary) {
        for (int low = 0; low < boundary; low++) {
            for (int high = boundary; high < context.network().hosts().size(); high++) {
                context.network().conditions().block(low, high);
                context.network().conditions().block(high, low);
            }
        }
        context.network().pathsChanged();
    }

    void heal() {
        context.network().conditions().heal();
        context.network().pathsChanged();
    }

    void advance(long millis) {
        context.runUntil(() -> false, Duration.ofMillis(millis));
    }

    boolean within(long millis, BooleanSupplier condition) {
        return context.runUntil(condition, Duration.ofMillis(millis));
    }

    boolean isReadyWithin(long millis, Grapevine node) {
        return within(millis, () -> node.initialSync().isReady());
    }

    private SimulatedHost host(int index) {
        return context.network().hosts().get(index);
    }

    private static UnknownHostException failure(String name, boolean isUnknown) {
        return new UnknownHostException(
                name + (isUnknown ? ": Name or service not known" : ": Temporary failure in name resolution"));
    }

    private record BareHandshake(Handshake delegate) implements Handshake {
        @Override
        public Hello hello() {
            return delegate.hello();
        }

        @Override
        public @Nullable DialFailure judge(Hello remote, Bytes extension, boolean dialled) {
            return delegate.judge(remote, Bytes.EMPTY, dialled);
        }

        @Override
        public void rejected(RejectReason reason, String detail) {
            delegate.rejected(reason, detail);
        }
    }

    /** The answer becomes available at {@code at}, and expires later. */
    private record Answer(List<Address> addresses, long at, boolean isDefinite) {
        Duration ttl() {
            return Duration.ofSeconds(addresses.isEmpty() ? 10 : 30);
        }
    }

    /** Hides from the dialler to which host a balancer has forwarded it. */
    private record BalancedHandshake(Handshake delegate, Map<Address, Address> dialledAs) implements Handshake {
        @Override
        public Hello hello() {
            return delegate.hello();
        }

        @Override
        public Bytes extension(@Nullable Address dialled) {
            return delegate.extension(dialledAs.get(dialled));
        }

        @Override
        public @Nullable DialFailure judge(Hello remote, Bytes extension, boolean dialled) {
            return delegate.judge(remote, extension, dialled);
        }

        @Override
        public void admitted(Bytes extension) {
            delegate.admitted(extension);
        }

        @Override
        public void rejected(RejectReason reason, String detail) {
            delegate.rejected(reason, detail);
        }
    }

    private final class BalancedEndpoint implements Endpoint {

        private final Endpoint delegate;
        private final Map<Address, Address> dialledAs;

        BalancedEndpoint(Endpoint delegate, Map<Address, Address> dialledAs) {
            this.dialledAs = dialledAs;
            this.delegate = delegate;
        }

        @Override
        public Address address() {
            return delegate.address();
        }

        @Override
        public Flux<Link> accepted() {
            return delegate.accepted();
        }

        @Override
        public Mono<Link> connect(Address address) {
            Address backend = balancers.getOrDefault(address, () -> address).get();
            dialledAs.put(backend, address);
            return delegate.connect(backend);
        }

        @Override
        public Mono<Void> close() {
            return delegate.close();
        }
    }

    private final class CachingTransport implements Transport {

        private final Transport delegate;
        private final Map<String, Answer> cache = new HashMap<>();

        CachingTransport(Transport delegate) {
            this.delegate = delegate;
        }

        private Answer answer(String name) {
            long now = context.scheduler().nanos();
            return cache.compute(
                    name,
                    (key, old) -> old != null && now - old.at() < old.ttl().toNanos()
                            ? old
                            : resolverTimeout != null
                                    ? new Answer(List.of(), now + resolverTimeout.toNanos(), false)
                                    : isDnsFailing
                                            ? new Answer(List.of(), now, false)
                                            : new Answer(records.getOrDefault(name, List.of()), now, true));
        }

        @Override
        public Mono<List<Address>> resolve(Address host) {
            if (host.host().startsWith("node-")) {
                return delegate.resolve(host);
            }
            Answer answer = answer(host.host());
            Mono<List<Address>> result = answer.addresses().isEmpty()
                    ? Mono.error(failure(host.host(), answer.isDefinite()))
                    : Mono.just(answer.addresses());
            long wait = answer.at() - context.scheduler().nanos();
            return wait > 0 ? result.delaySubscription(Duration.ofNanos(wait), scheduler()) : result;
        }

        @Override
        public Mono<List<Address>> resolveFresh(Address host, Duration maxAge) {
            boolean recent = host.host().startsWith("node-")
                    || maxAge.compareTo(answer(host.host()).ttl()) >= 0;
            return recent ? resolve(host) : Mono.empty();
        }

        @Override
        public Duration listingDelay() {
            return listingDelay;
        }

        @Override
        public Mono<List<Address>> resolveService(String service) {
            return resolverTimeout == null
                    ? Mono.fromSupplier(() -> records.get(service))
                            .filter(hosts -> !hosts.isEmpty() && !isDnsFailing)
                            .switchIfEmpty(Mono.error(() -> failure(service, !isDnsFailing)))
                    : Mono.delay(resolverTimeout, scheduler()).then(Mono.error(new UnknownHostException(service)));
        }

        @Override
        public Mono<Boolean> isOwnHostName(String name) {
            return Mono.just(name.equals("own-host"));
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
            Map<Address, Address> dialledAs = new HashMap<>();
            return delegate.bind(
                            address,
                            omitsExtension ? new BareHandshake(handshake) : new BalancedHandshake(handshake, dialledAs))
                    .map(endpoint -> new BalancedEndpoint(endpoint, dialledAs));
        }

        @Override
        public Mono<Void> dispose() {
            return delegate.dispose();
        }
    }
}
