package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Address;
import dev.grapevine.transport.LinkLimits;
import java.net.Inet6Address;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Literal addresses only: no server of DNS is asked. */
@Tag("real-time")
class HostResolverTest {

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final RSocketTransport transport = RSocketTransport.create(LinkLimits.defaults(), "resolver-test");

    @AfterEach
    void end() {
        transport.dispose().block(PATIENCE);
    }

    @Test
    void theScopeOfAnIpv6AddressIsKeptForTheDial() {
        assertThat(transport.resolver().resolve("fe80::1%1").block(PATIENCE))
                .singleElement()
                .isInstanceOfSatisfying(Inet6Address.class, found -> assertThat(found.getScopeId())
                        .isEqualTo(1));
    }

    @Test
    void theScopeOfAnIpv6AddressIsKeptInASeed() {
        assertThat(transport.resolve(Address.parse("[fe80::1%1]:7946", 1)).block(PATIENCE))
                .isEqualTo(List.of(new Address("fe80:0:0:0:0:0:0:1%1", 7946)));
    }
}
