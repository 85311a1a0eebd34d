package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.transport.LinkLimits;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class FreshLookupTest {

    private final InetAddress self = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
    private final InetAddress other = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});

    FreshLookupTest() throws UnknownHostException {}

    @Test
    void eachLookupUsesANewSpellingUntilNoneIsLeft() throws UnknownHostException {
        List<String> uncached = new ArrayList<>();
        FreshLookup lookup = new FreshLookup(host -> {
            if (host.equals("a-1.b")) {
                return List.of(self);
            }
            uncached.add(host);
            return List.of(other, self);
        });
        for (int i = 0; i < 3; i++) {
            assertThat(lookup.lookUp("a-1.b", Duration.ZERO)).containsExactly(other, self);
        }
        assertThat(lookup.lookUp("a-1.b", Duration.ZERO)).isEmpty();
        assertThat(uncached).containsExactly("A-1.b", "a-1.B", "A-1.B");
    }

    @Test
    void aRemovedAddressDisappearsOnceTheNameHasIgnoredCase() throws UnknownHostException {
        List<InetAddress> listed = new ArrayList<>(List.of(self, other));
        FreshLookup lookup =
                new FreshLookup(host -> host.equals("orders") ? List.of(self, other) : List.copyOf(listed));
        assertThat(lookup.lookUp("orders", Duration.ZERO)).containsExactly(self, other);

        listed.remove(other);

        assertThat(lookup.lookUp("orders", Duration.ZERO)).containsExactly(self);
    }

    @Test
    void aCaseSensitiveHostsFileIsNotOverriddenByDns() throws UnknownHostException {
        FreshLookup lookup = new FreshLookup(host -> List.of(host.equals("orders") ? self : other));
        assertThat(lookup.lookUp("orders", Duration.ofSeconds(29))).isEmpty();
        assertThat(lookup.lookUp("orders", Duration.ofSeconds(30))).containsExactly(self);
    }

    @Test
    void theTransportTellsItsHostNameFromOtherNamesOfThisMachine() throws UnknownHostException {
        String own = InetAddress.getLocalHost().getHostName();
        RSocketTransport transport = RSocketTransport.create(LinkLimits.defaults(), "names");
        try {
            assertThat(transport.isOwnHostName(own).block()).isTrue();
            assertThat(transport.isOwnHostName("127.0.0.1").block()).isFalse();
        } finally {
            transport.dispose().block();
        }
    }

    @Test
    void aFailureCountsOnlyAfterTheCachedOneHasExpired() throws UnknownHostException {
        FreshLookup lookup = new FreshLookup(host -> {
            throw new UnknownHostException(host);
        });
        assertThat(lookup.lookUp("orders", Duration.ofSeconds(9))).isEmpty();
        assertThatThrownBy(() -> lookup.lookUp("orders", Duration.ofSeconds(10)))
                .isInstanceOf(UnknownHostException.class);
    }
}
