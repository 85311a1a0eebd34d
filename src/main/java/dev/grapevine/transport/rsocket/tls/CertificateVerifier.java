package dev.grapevine.transport.rsocket.tls;

import dev.grapevine.tls.Distrust;
import dev.grapevine.tls.Tls;
import dev.grapevine.tls.TlsMaterial;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateParsingException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Verifies certificates against a node's trusted CAs and expected names. */
public record CertificateVerifier(Tls tls, TlsMaterial material) {
    private static final List<String> SERVER_AND_CLIENT_AUTH = List.of("1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2");
    private static final String ANY_USAGE = "2.5.29.37.0";

    /**
     * Returns the reason to reject a peer after a successful handshake, or null. The handshake itself checks neither
     * the validity period of certificates in the trust store, nor any validity period in a resumed session.
     */
    public @Nullable TlsFailure verifyPeer(List<X509Certificate> chain, Instant now) {
        if (chain.isEmpty()) {
            return new TlsFailure(Distrust.NO_CERTIFICATE, "it has no certificate");
        }
        TlsFailure invalid = validity(chain, now);
        return invalid == null ? name(chain.get(0)) : invalid;
    }

    /**
     * Returns the validity, chain and name faults for which a peer with the same configuration would reject this node.
     */
    List<TlsFailure> verifyOwn(Instant now) {
        List<X509Certificate> chain = material.chain();
        TlsFailure path = validity(chain, now);
        if (path == null && !trusts(chain, now)) {
            path = new TlsFailure(
                    Distrust.UNKNOWN_AUTHORITY,
                    "its certificate has no valid chain to a trusted authority (check that the certificate of "
                            + chain.get(chain.size() - 1).getIssuerX500Principal() + " is in the chain or trusted)");
        }
        return Stream.of(path, name(chain.get(0))).filter(Objects::nonNull).toList();
    }

    public @Nullable TlsFailure name(X509Certificate certificate) {
        return tls.nameMismatch(material, certificate)
                .map(detail -> new TlsFailure(Distrust.WRONG_NAME, detail))
                .orElse(null);
    }

    private @Nullable TlsFailure validity(List<X509Certificate> chain, Instant now) {
        TlsFailure ofLeaf = validity(chain.get(0), "its certificate", now);
        if (ofLeaf != null) {
            return ofLeaf;
        }
        return Stream.concat(chain.stream(), material.trusted().stream())
                .filter(issuer -> chain.stream()
                        .anyMatch(issued -> issued.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())))
                .map(issuer -> validity(issuer, "its certificate's authority " + issuer.getSubjectX500Principal(), now))
                .filter(Objects::nonNull)
                .findFirst()
                .filter(invalid -> !trusts(chain, now)) // a bundle may hold an expired CA beside its successor
                .orElse(null);
    }

    private static @Nullable TlsFailure validity(X509Certificate certificate, String what, Instant now) {
        Instant from = certificate.getNotBefore().toInstant();
        Instant until = certificate.getNotAfter().toInstant();
        if (now.isAfter(until)) {
            return new TlsFailure(Distrust.EXPIRED, what + " has expired (" + until + ")");
        }
        return now.isBefore(from)
                ? new TlsFailure(Distrust.NOT_YET_VALID, what + " is not valid yet (" + from + ")")
                : null;
    }

    /**
     * Fails unless this node can both dial and accept. With one role only, it would pass a rollout and then split the
     * cluster.
     */
    void checkOwnUsage() {
        X509Certificate certificate = material.chain().get(0);
        String subject = "TLS: the certificate of " + certificate.getSubjectX500Principal();
        boolean[] keyUsage = certificate.getKeyUsage();
        if (keyUsage != null && !keyUsage[0]) {
            throw new IllegalArgumentException(subject + " needs the key usage digitalSignature");
        }
        try {
            List<String> extended = certificate.getExtendedKeyUsage();
            if (extended != null && !extended.contains(ANY_USAGE) && !extended.containsAll(SERVER_AND_CLIENT_AUTH)) {
                throw new IllegalArgumentException(
                        subject + " needs both extended key usages serverAuth and clientAuth");
            }
        } catch (CertificateParsingException e) {
            throw new IllegalArgumentException(subject + " has an unreadable extended key usage", e);
        }
    }

    /** Returns whether a chain leads to a trusted CA that is valid at the given time. */
    public boolean trusts(List<X509Certificate> chain, Instant at) {
        if (material.trusted().contains(chain.get(0))) {
            return true;
        }
        X509CertSelector peer = new X509CertSelector();
        peer.setCertificate(chain.get(0));
        Set<TrustAnchor> authorities = new LinkedHashSet<>();
        material.trusted().stream()
                .filter(authority -> validity(authority, "", at) == null)
                .forEach(authority -> authorities.add(new TrustAnchor(authority, null)));
        try {
            PKIXBuilderParameters path = new PKIXBuilderParameters(authorities, peer);
            path.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(chain)));
            path.setRevocationEnabled(false);
            path.setDate(Date.from(at));
            CertPathBuilder.getInstance("PKIX").build(path);
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
