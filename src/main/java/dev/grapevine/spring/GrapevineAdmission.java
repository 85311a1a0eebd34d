package dev.grapevine.spring;

import dev.grapevine.membership.Member;
import java.util.Set;

/**
 * An admission rule for peers that present a trusted certificate.
 *
 * <p>Beans of this type apply when {@code grapevine.tls.bundle} is set. A peer must be admitted by all of them. Peers
 * without TLS, which only the {@code optional} mode allows, bypass these rules.
 */
@FunctionalInterface
public interface GrapevineAdmission {

    /**
     * Returns whether to admit a peer. Called on the node's event loop, so it must not block.
     *
     * @param names the DNS names and URIs in the peer's trusted certificate, in lower case
     * @param peer the peer's self-reported description, including its metadata
     * @return false to refuse the peer
     */
    boolean admits(Set<String> names, Member peer);
}
