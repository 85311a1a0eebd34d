package dev.grapevine.tls;

import dev.grapevine.membership.MemberId;
import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A snapshot of the TLS state of a node's links.
 *
 * @param mode the mode, which controls whether plaintext links are allowed
 * @param names the names in this member's certificate
 * @param ends the earliest expiry time in this member's certificate chain
 * @param daysLeft the number of whole days until {@code ends}; negative after expiry
 * @param plainLinks the number of plaintext links. Once it is 0 on all members, switching to {@link Tls.Mode#REQUIRED}
 *     excludes no member
 * @param peers the certificate names of each member that is connected over TLS
 * @param refused the number of peers rejected since the node was bound, by reason
 */
public record TlsStatus(
        Tls.Mode mode,
        Set<String> names,
        Instant ends,
        long daysLeft,
        int plainLinks,
        Map<MemberId, Set<String>> peers,
        Map<Distrust, Long> refused) {

    /** Makes immutable copies of the collections. */
    public TlsStatus {
        names = Collections.unmodifiableSet(new TreeSet<>(names));
        peers = Collections.unmodifiableMap(new TreeMap<>(peers));
        refused = Collections.unmodifiableMap(new TreeMap<>(refused));
    }
}
