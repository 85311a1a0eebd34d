package dev.grapevine.runtime.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.membership.Address;
import dev.grapevine.runtime.link.AddressSelector.Route;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

@NullMarked
class AddressSelectorTest {

    private static final Address ANY = at("0.0.0.0");
    private static final String INTERFACES = "fd77::1 10.1.0.1 10.2.0.1 10.3.0.1";

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            the route to a seed,             10.2.0.9,                   10.3.0.1, 10.2.0.1
            the route to most seeds,         10.1.0.9 10.2.0.8 10.2.0.9, 10.3.0.1, 10.2.0.1
            other machines before this one,  10.1.0.1 10.2.0.9,          10.1.0.1, 10.2.0.1
            the only seed is this node,      10.2.0.1,                   10.3.0.1, 10.2.0.1
            an IPv6 seed,                    fd77::9,                    10.3.0.1, fd77:0:0:0:0:0:0:1
            IPv4 for a name that has both,   fd77::9 10.2.0.9,           10.3.0.1, 10.2.0.1
            never loopback,                  127.0.0.1,                  10.3.0.1, 10.3.0.1
            the default route without seeds, '',                         10.3.0.1, 10.3.0.1
            the first without any route,     10.9.0.9,                   '',       10.1.0.1
            """)
    void aNodeAdvertisesTheAddressThatReachesItsSeeds(String rule, String seeds, String defaultRoute, String expected) {
        StepVerifier.create(machine(INTERFACES, defaultRoute).select(ANY, null, Mono.just(all(seeds))))
                .expectNext(at(expected))
                .as(rule)
                .verifyComplete();
    }

    @Test
    void noSeedIsLookedUpWithoutAChoice() {
        Mono<List<Address>> seeds = Mono.error(new AssertionError("looked up"));

        StepVerifier.create(machine(INTERFACES, "")
                        .select(ANY, new Address("name", 0), seeds)
                        .concatWith(machine(INTERFACES, "").select(at("10.3.0.1"), null, seeds))
                        .concatWith(machine("10.2.0.1", "").select(ANY, null, seeds))
                        .concatWith(machine("", "").select(ANY, null, seeds)))
                .expectNextSequence(all("name 10.3.0.1 10.2.0.1 127.0.0.1"))
                .verifyComplete();
    }

    @Test
    void seedsThatAppearLaterOnAnotherNetworkAreLoggedOnce() {
        AddressSelector selector = machine(INTERFACES, "");
        selector.select(ANY, null, Mono.just(List.of())).block();

        List<String> lines = LogLines.of(
                AddressSelector.class.getName(), () -> Stream.of("", "10.1.0.9 10.3.0.9", "10.2.0.9", "10.2.0.8")
                        .forEach(seeds -> selector.check("node", at("10.1.0.1"), all(seeds))));

        assertThat(lines).singleElement().asString().contains("10.1.0.1", "[10.2.0.1]", "grapevine.advertise");
    }

    @Test
    void theKernelRoutesAddressesButNoNames() {
        assertThat(AddressSelector.route(at("127.0.0.1"))).containsExactly(new Route(ip("127.0.0.1"), ip("127.0.0.1")));
        assertThat(AddressSelector.route(at("localhost"))).isEmpty();
    }

    /** Addresses that share their first five characters are on one network. */
    private static AddressSelector machine(String interfaces, String defaultRoute) {
        return new AddressSelector(
                () -> words(interfaces).map(AddressSelectorTest::ip).toList(), target -> Stream.concat(
                                words(interfaces + " 127.0.0.1")
                                        .filter(own -> own.regionMatches(0, target.host(), 0, 5)),
                                words(defaultRoute))
                        .limit(1)
                        .map(source -> new Route(ip(source), ip(target.host()))));
    }

    private static Stream<String> words(String text) {
        return Stream.of(text.split(" ", -1)).filter(word -> !word.isEmpty());
    }

    private static List<Address> all(String hosts) {
        return words(hosts).map(AddressSelectorTest::at).toList();
    }

    private static Address at(String host) {
        return new Address(host, 7946);
    }

    private static InetAddress ip(String literal) {
        return NetUtil.createInetAddressFromIpAddressString(literal);
    }
}
