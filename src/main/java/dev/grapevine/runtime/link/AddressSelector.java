package dev.grapevine.runtime.link;

import dev.grapevine.membership.Address;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;

/** Selects the address that a node advertises. Confined to the event loop. */
public final class AddressSelector {

    private static final Logger log = LoggerFactory.getLogger(AddressSelector.class);

    /** Reserved for documentation, so only a default route matches them. */
    private static final List<Address> ELSEWHERE =
            List.of(new Address("203.0.113.1", 9), new Address("2001:db8::1", 9));

    private final Supplier<List<InetAddress>> interfaces;
    private final Function<Address, Stream<Route>> routingTable;

    /** Empty if the address is configured. */
    private List<InetAddress> candidates = List.of();

    private boolean warned;

    /** The local address from which this machine reaches a target. */
    record Route(InetAddress source, InetAddress target) {}

    public AddressSelector() {
        this(AddressSelector::routableAddresses, AddressSelector::route);
    }

    AddressSelector(Supplier<List<InetAddress>> interfaces, Function<Address, Stream<Route>> routingTable) {
        this.interfaces = interfaces;
        this.routingTable = routingTable;
    }

    /**
     * Emits the address to advertise to peers.
     *
     * @param bound the listening address, with the actual port
     * @param advertise the configured address to advertise, or null; port 0 stands for the bound port
     * @param seeds looks up the resolved seeds; subscribed only if there is a choice
     */
    public Mono<Address> select(Address bound, @Nullable Address advertise, Mono<List<Address>> seeds) {
        if (advertise != null) {
            return Mono.just(advertise.port() == 0 ? new Address(advertise.host(), bound.port()) : advertise);
        }
        if (!isWildcard(bound.host())) {
            return Mono.just(bound);
        }
        candidates = interfaces.get();
        Mono<InetAddress> selected = candidates.size() > 1
                ? seeds.map(this::best)
                : Mono.justOrEmpty(candidates.stream().findFirst());
        return selected.map(AddressSelector::host)
                .defaultIfEmpty("127.0.0.1")
                .map(host -> new Address(host, bound.port()));
    }

    /** Warns once if seeds that were found after the selection contradict it. A member cannot change its address. */
    public void check(String node, Address advertised, List<Address> seeds) {
        if (warned || candidates.size() < 2) {
            return;
        }
        List<String> sources = sources(seeds, false).stream()
                .map(AddressSelector::host)
                .distinct()
                .toList();
        if (!sources.isEmpty() && !sources.contains(advertised.host())) {
            warned = true;
            log.warn(
                    "{}: this member advertises {}, but reaches its seeds from {}. If they cannot connect to it, set"
                            + " advertise (grapevine.advertise)",
                    node,
                    advertised,
                    sources);
        }
    }

    /** A seed on this machine counts less, because a container bridge has the same address on every host. */
    private InetAddress best(List<Address> seeds) {
        List<InetAddress> toOthers = sources(seeds, false);
        return Collections.max(
                candidates,
                Comparator.<InetAddress>comparingInt(address -> Collections.frequency(toOthers, address))
                        .thenComparing(sources(seeds, true)::contains)
                        .thenComparing(Inet4Address.class::isInstance)
                        .thenComparing(sources(ELSEWHERE, false)::contains));
    }

    /** Returns the candidate that reaches each of the targets on this machine, or each of the others. */
    private List<InetAddress> sources(List<Address> targets, boolean onThisMachine) {
        return targets.stream()
                .flatMap(routingTable)
                .filter(route -> candidates.contains(route.target()) == onThisMachine)
                .map(Route::source)
                .filter(candidates::contains)
                .toList();
    }

    /** Connecting a UDP socket consults the routing table, and sends nothing. */
    static Stream<Route> route(Address target) {
        if (!SeedResolver.LITERAL.matcher(target.host()).matches()) {
            return Stream.empty(); // a custom transport may leave a name, whose lookup would block
        }
        try (DatagramChannel channel = DatagramChannel.open()) {
            InetAddress host = InetAddress.getByName(target.host());
            channel.connect(new InetSocketAddress(host, target.port()));
            return Stream.of(new Route(((InetSocketAddress) channel.getLocalAddress()).getAddress(), host));
        } catch (IOException | UnsupportedAddressTypeException noRoute) {
            return Stream.empty();
        }
    }

    private static String host(InetAddress address) {
        return address.getHostAddress().replaceAll("%.*", "");
    }

    /** Returns whether a host stands for all local addresses, like {@code 0.0.0.0} and {@code ::}. */
    public static boolean isWildcard(String host) {
        return host.matches("[0.:]+");
    }

    private static List<InetAddress> routableAddresses() {
        try {
            return NetworkInterface.networkInterfaces()
                    .filter(AddressSelector::isUp)
                    .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                    .toList();
        } catch (SocketException e) {
            throw new IllegalStateException(
                    "Cannot list the network interfaces to choose an address; set the address to advertise explicitly",
                    e);
        }
    }

    private static boolean isUp(NetworkInterface candidate) {
        try {
            return candidate.isUp();
        } catch (SocketException e) {
            return false; // the interface was removed during the enumeration
        }
    }
}
