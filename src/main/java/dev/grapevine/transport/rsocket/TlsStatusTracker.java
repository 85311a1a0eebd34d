package dev.grapevine.transport.rsocket;

import dev.grapevine.membership.MemberId;
import dev.grapevine.tls.Distrust;
import dev.grapevine.tls.TlsMaterial;
import dev.grapevine.tls.TlsStatus;
import dev.grapevine.transport.rsocket.tls.TlsCredentials;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;

/** Computes the {@link TlsStatus} of an endpoint. Confined to the event loop. */
final class TlsStatusTracker {

    private static final Duration PERIOD = Duration.ofSeconds(1);

    private final RSocketTransport transport;
    private final Set<RSocketLink> links = new LinkedHashSet<>();
    private final Map<Distrust, Long> refused = new EnumMap<>(Distrust.class);

    TlsStatusTracker(RSocketTransport transport) {
        this.transport = transport;
    }

    /** Starts tracking a new link. */
    void add(RSocketLink link) {
        links.add(link);
        link.connection().end().then(() -> links.remove(link));
    }

    /** Counts a peer that was rejected as untrusted. */
    void refused(Distrust cause) {
        refused.merge(cause, 1L, Long::sum);
    }

    /** Emits the current status, and then each change within a second. Empty without TLS. */
    Flux<TlsStatus> status() {
        return Flux.defer(() -> {
            TlsCredentials security = transport.security();
            return security == null
                    ? Flux.empty()
                    : Flux.interval(PERIOD, transport.scheduler())
                            .startWith(0L)
                            .map(tick -> status(security))
                            .distinctUntilChanged();
        });
    }

    private TlsStatus status(TlsCredentials initial) {
        TlsCredentials latest = transport.security();
        TlsCredentials security = latest == null ? initial : latest;
        TlsMaterial own = security.material();
        Map<MemberId, Set<String>> peers = new TreeMap<>();
        int plain = 0;
        for (RSocketLink link : links) {
            @Nullable Set<String> names = link.connection().tls().names();
            if (names == null) {
                plain++;
            } else {
                peers.put(link.remote().member().id(), names);
            }
        }
        Instant ends = security.ends();
        long days = Math.floorDiv(Duration.between(transport.wallTime(), ends).toSeconds(), 86_400L);
        return new TlsStatus(security.mode(), own.names(), ends, days, plain, peers, refused);
    }
}
