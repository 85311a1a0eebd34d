package dev.grapevine.tls;

import dev.grapevine.internal.Secrets;
import dev.grapevine.membership.Member;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * The mutual TLS (mTLS) configuration of a node's links.
 *
 * <pre>{@code
 * builder.tls(Tls.files(Path.of("tls.crt"), Path.of("tls.key"), Path.of("ca.crt")));
 * }</pre>
 *
 * <p>Both ends of a link present a certificate. It must be signed by a trusted CA and contain one of the verifying
 * member's own names, or one of the names set with {@link #withPeerNames}. Names are DNS names or URIs, never IP
 * addresses, so all members can share a name. See {@code docs/operations/security.md}.
 *
 * <p>Generic names count only in a certificate that has no others. They are {@code localhost} and its aliases, and the
 * wildcards of a Kubernetes namespace or a Consul datacenter. The dates of the whole chain must be valid, including
 * those of the CA.
 *
 * <p><b>Refusals.</b> Both sides log a refusal, once in 10 minutes per host and cause. The refusing side logs the more
 * precise cause. TLS precedes the exchange of cluster names. A seed that belongs to another TLS service therefore keeps
 * a new node unready until the node finds a ready peer.
 *
 * <p><b>Renewal.</b> The files can be replaced in any order. The node then replaces the links that it has dialled, one
 * by one. It checks its own certificate as a peer would:
 *
 * <ul>
 *   <li>An unreadable file fails the start. So does an extended key usage that lacks {@code serverAuth} or
 *       {@code clientAuth}.
 *   <li>Invalid dates, an untrusted chain or a missing peer name cause a warning at the start. Peers with the same
 *       configuration refuse the node.
 *   <li>If new files add any of these faults, the node warns and keeps the previous files.
 *   <li>A new certificate that shares no name with the previous one is used, with a warning if links used the previous
 *       names.
 * </ul>
 *
 * <p><b>Providers.</b> If netty-tcnative is present, the node uses it for RSA, P-256 and P-384 keys. It uses the JDK if
 * its own key or a CA's key has another type, and with {@link #withCiphers}. netty-tcnative cannot verify other key
 * types of peers, so set {@code -Dio.netty.handler.ssl.noOpenSsl=true} while types are mixed.
 */
public final class Tls {

    /** Controls whether plaintext links are allowed. */
    public enum Mode {
        /**
         * Plaintext links are also allowed, so that a running cluster can migrate to TLS. This mode does not protect
         * against attackers who can modify traffic.
         *
         * <p>If TLS fails, the node falls back to a plaintext link, and retries TLS with backoff.
         */
        OPTIONAL,
        /** All links must use TLS. */
        REQUIRED
    }

    private static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

    private final Supplier<TlsMaterial> material;
    private final Mode mode;
    private final Set<String> peerNames;
    private final BiPredicate<Set<String>, Member> admits;
    private final @Nullable Duration warning;
    private final List<String> protocols;
    private final List<String> ciphers;

    private Tls(
            Supplier<TlsMaterial> material,
            Mode mode,
            Set<String> peerNames,
            BiPredicate<Set<String>, Member> admits,
            @Nullable Duration warning,
            List<String> protocols,
            List<String> ciphers) {
        this.material = material;
        this.mode = mode;
        this.peerNames = peerNames;
        this.admits = admits;
        this.warning = warning;
        this.protocols = protocols;
        this.ciphers = ciphers;
    }

    /**
     * Creates a configuration that obtains the key and certificates from a supplier.
     *
     * @param material the supplier. It is called when the node is bound and every two seconds after that, on a thread
     *     where blocking is allowed. Changes apply to new links
     * @return a configuration in {@link Mode#REQUIRED} mode
     */
    public static Tls of(Supplier<TlsMaterial> material) {
        return new Tls(material, Mode.REQUIRED, Set.of(), (names, member) -> true, null, PROTOCOLS, List.of());
    }

    /**
     * Creates the configuration of {@code GrapevineBuilder.secret}, for use with {@link #withMode}, {@link #withAdmission}
     * or a custom transport. The only name in each certificate is {@code grapevine-secret}.
     *
     * @param cluster the builder's cluster name, which is part of the derived key
     * @param secrets at least one secret, as for the builder
     * @return a configuration in {@link Mode#REQUIRED} mode
     * @throws IllegalArgumentException if there is no secret, or one is invalid
     * @since 0.10.0
     */
    public static Tls secret(String cluster, @Nullable String... secrets) {
        List<String> parsed = Secrets.parse(secrets);
        if (parsed.isEmpty()) {
            throw new IllegalArgumentException("The secret is empty. " + Secrets.HOW_TO_CREATE);
        }
        return of(SecretDerivation.of(cluster, parsed)).withProtocols(List.of("TLSv1.3"));
    }

    /**
     * Creates a configuration that reads the key and certificates from PEM files, and reloads them within seconds of a
     * change.
     *
     * <p>Two of the paths may refer to the same file.
     *
     * <p>Replace each file atomically, because a file that is truncated between two PEM blocks looks complete.
     *
     * @param certificate the file with the member's certificate and any intermediate CA certificates
     * @param key the file with the private key, in PKCS#8, PKCS#1 or SEC1 format
     * @param trusted the file with the trusted CA certificates
     * @return a configuration in {@link Mode#REQUIRED} mode; binding the node fails if a file is unusable
     */
    public static Tls files(Path certificate, Path key, Path trusted) {
        return files(certificate, key, trusted, null);
    }

    /**
     * Creates a configuration like {@link #files(Path, Path, Path)}, from files that may also be key stores (PKCS#12 or
     * JKS).
     *
     * <p>An encrypted key must be PKCS#8 with an algorithm of the JDK, such as PBKDF2 with AES-256. On JDK 17, the
     * password must be ASCII.
     *
     * @param certificate the file with the member's certificate
     * @param key the file with the private key
     * @param trusted the file with the trusted CA certificates
     * @param password the password of the key and the key stores, or null if none is needed
     * @return a configuration in {@link Mode#REQUIRED} mode; binding the node fails if a file is unusable
     */
    public static Tls files(Path certificate, Path key, Path trusted, @Nullable String password) {
        return of(new CredentialFiles(certificate, key, trusted, password));
    }

    /**
     * Returns a copy with the given mode.
     *
     * @param mode the mode; default {@link Mode#REQUIRED}
     * @return the modified copy
     */
    public Tls withMode(Mode mode) {
        return new Tls(material, mode, peerNames, admits, warning, protocols, ciphers);
    }

    /**
     * Returns a copy that expects the given names from peers, instead of this member's own names.
     *
     * <p>A DNS name matches regardless of case, but does not match a wildcard certificate. A wildcard matches any
     * single label, or the same wildcard. The path of a URI is case-sensitive. A name that can never match, such as
     * {@code CN=orders} or an IP address, fails the start.
     *
     * @param names DNS names, wildcards or URIs, at least one of which a peer's certificate must contain; empty (the
     *     default) for the names in this member's certificate
     * @return the modified copy
     */
    public Tls withPeerNames(Collection<String> names) {
        return new Tls(material, mode, PeerNames.normalize(names), admits, warning, protocols, ciphers);
    }

    /**
     * Returns a copy with an admission rule, which is applied to peers that have a trusted certificate and an expected
     * name.
     *
     * <p>The rule receives the names in lower case. If it throws, the error is logged and the peer is refused.
     *
     * @param admits a predicate on the names in the peer's certificate and the peer's self-description, which returns
     *     {@code true} to admit the peer. It runs on the event loop and must not block
     * @return the modified copy
     */
    public Tls withAdmission(BiPredicate<Set<String>, Member> admits) {
        return new Tls(material, mode, peerNames, admits, warning, protocols, ciphers);
    }

    /**
     * Returns a copy with the given lead time for the certificate expiry warning in the log.
     *
     * @param before how long before expiry to warn; by default, a quarter of the certificate's validity period
     * @return the modified copy
     * @throws IllegalArgumentException if the duration is negative
     */
    public Tls withWarning(Duration before) {
        if (before.isNegative()) {
            throw new IllegalArgumentException(
                    "The lead time of the certificate expiry warning must not be negative, but was " + before);
        }
        return new Tls(material, mode, peerNames, admits, before, protocols, ciphers);
    }

    /**
     * Returns a copy that is restricted to the given protocol versions.
     *
     * @param enabled protocol versions such as {@code TLSv1.3}; versions before 1.2 are never used
     * @return the modified copy
     * @throws IllegalArgumentException if neither {@code TLSv1.3} nor {@code TLSv1.2} is enabled
     */
    public Tls withProtocols(Collection<String> enabled) {
        List<String> usable = PROTOCOLS.stream().filter(enabled::contains).toList();
        if (usable.isEmpty()) {
            throw new IllegalArgumentException(
                    "TLS: the enabled protocols must include one of " + PROTOCOLS + ", but were " + enabled);
        }
        return new Tls(material, mode, peerNames, admits, warning, usable, ciphers);
    }

    /**
     * Returns a copy with the given cipher suites.
     *
     * @param enabled standard names such as {@code TLS_AES_256_GCM_SHA384}; empty for the defaults
     * @return the modified copy; binding the node fails if no suite is compatible with the key and the protocols
     */
    public Tls withCiphers(Collection<String> enabled) {
        return new Tls(material, mode, peerNames, admits, warning, protocols, List.copyOf(enabled));
    }

    /**
     * Returns the cluster name with which the key was derived from a {@linkplain #secret secret}.
     *
     * @hidden
     * @return the name, or empty for certificates
     */
    public Optional<String> secretCluster() {
        return material instanceof SecretDerivation derived ? Optional.of(derived.cluster()) : Optional.empty();
    }

    /**
     * Sets the server name that members with a {@linkplain #secret secret} send and accept.
     *
     * @hidden
     * @param parameters the parameters of a new connection
     */
    public void identify(SSLParameters parameters) {
        if (material instanceof SecretDerivation derived) {
            derived.identify(parameters);
        }
    }

    /** {@return the enabled protocol versions} */
    public List<String> protocols() {
        return protocols;
    }

    /** {@return the enabled cipher suites, or an empty list for the defaults} */
    public List<String> ciphers() {
        return ciphers;
    }

    /**
     * Loads the current key and certificates.
     *
     * @return the key and certificates
     * @throws IllegalArgumentException if they are invalid; the message gives the reason
     */
    public TlsMaterial material() {
        return material.get();
    }

    /**
     * Returns the mode, which controls whether plaintext links are allowed.
     *
     * @return the mode
     */
    public Mode mode() {
        return mode;
    }

    /**
     * Returns the time from which the certificate expiry warning is logged.
     *
     * @param own this member's key and certificates
     * @return the time of the first warning
     */
    public Instant warnsFrom(TlsMaterial own) {
        Instant begins = own.chain().get(0).getNotBefore().toInstant();
        return own.ends()
                .minus(warning == null ? Duration.between(begins, own.ends()).dividedBy(4) : warning);
    }

    /**
     * Returns the expected peer names, at least one of which a peer's certificate must contain.
     *
     * @param own this member's names
     * @return the configured names or, if there are none, this member's names without generic ones such as
     *     {@code localhost}
     */
    public Set<String> peerNames(Set<String> own) {
        return peerNames.isEmpty() ? PeerNames.identity(own) : peerNames;
    }

    /**
     * Validates the names that identify this member and its peers.
     *
     * @param own this member's key and certificates
     * @throws IllegalArgumentException if this member's certificate has no name, or a peer name can never match
     */
    public void checkNames(TlsMaterial own) {
        X509Certificate certificate = own.chain().get(0);
        Set<String> names = PeerNames.normalize(PeerNames.of(certificate));
        if (names.isEmpty()) {
            throw new IllegalArgumentException(
                    "TLS: the certificate of " + certificate.getSubjectX500Principal()
                            + " has no DNS name and no URI (subjectAltName), so no peer can accept it. Add one: the common name does not count");
        }
        for (String name : peerNames) {
            String problem = names.contains(name) ? null : PeerNames.problem(name);
            if (problem != null) {
                throw new IllegalArgumentException("TLS: the peer name '" + name + "' can never match: " + problem);
            }
        }
    }

    /**
     * Compares the names in a peer's certificate with the expected ones.
     *
     * @param own this member's key and certificates
     * @param peer the peer's certificate
     * @return a description of the mismatch, or empty if a name matches
     */
    public Optional<String> nameMismatch(TlsMaterial own, X509Certificate peer) {
        Set<String> expected = peerNames(PeerNames.of(own.chain().get(0)));
        Set<String> presented =
                peerNames.isEmpty() ? PeerNames.identity(PeerNames.of(peer)) : PeerNames.normalize(PeerNames.of(peer));
        boolean matches = peerNames.isEmpty()
                ? !Collections.disjoint(expected, presented)
                : expected.stream()
                        .anyMatch(name -> presented.stream().anyMatch(other -> PeerNames.matches(name, other)));
        return matches
                ? Optional.empty()
                : Optional.of("its certificate is for " + presented + ", but one of " + expected + " is expected");
    }

    /**
     * Returns whether the {@linkplain #withAdmission admission rule} admits a peer.
     *
     * @param names the names in the peer's certificate
     * @param peer the peer
     * @return {@code false} if the peer is rejected
     */
    public boolean admits(Set<String> names, Member peer) {
        return admits.test(names, peer);
    }
}
