package dev.grapevine.tls;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * A member's private key and certificate chain, and the CAs that it trusts.
 *
 * @param key the member's private key
 * @param chain the member's certificate and any intermediate CA certificates
 * @param trusted the trusted CA certificates; at least one
 */
public record TlsMaterial(PrivateKey key, List<X509Certificate> chain, List<X509Certificate> trusted) {

    /**
     * Validates the material and sorts the chain, starting with the member's certificate.
     *
     * @throws IllegalArgumentException if no certificate matches the key, or there is no trusted CA
     */
    public TlsMaterial {
        chain = inOrder(key, chain, trusted);
        trusted = List.copyOf(trusted);
        if (trusted.isEmpty()) {
            throw new IllegalArgumentException("trusted must contain at least one CA certificate, but was empty");
        }
    }

    /**
     * Returns the DNS names and URIs of a certificate, in lower case.
     *
     * @param certificate the certificate
     * @return the subject alternative names, which may be empty; the subject is ignored
     */
    public static Set<String> names(X509Certificate certificate) {
        Set<String> names = new TreeSet<>();
        PeerNames.of(certificate).forEach(name -> names.add(name.toLowerCase(Locale.ROOT)));
        return names;
    }

    /**
     * Returns the names in this member's certificate.
     *
     * @return see {@link #names(X509Certificate)}
     */
    public Set<String> names() {
        return names(chain.get(0));
    }

    /**
     * Returns the earliest expiry time in the chain, including its trusted CA. After that time, peers reject this
     * member.
     *
     * @return the expiry time
     */
    public Instant ends() {
        return firstToExpire().getNotAfter().toInstant();
    }

    /**
     * Returns the certificate that expires at {@link #ends()}.
     *
     * @return this member's certificate, an intermediate or a trusted CA
     */
    public X509Certificate firstToExpire() {
        X509Certificate earliest = chain.get(0);
        List<X509Certificate> ofPaths = new ArrayList<>();
        for (X509Certificate certificate : chain) {
            earliest = earlier(earliest, certificate);
            for (X509Certificate authority : trusted) {
                if (authority.equals(certificate) || hasIssued(authority, certificate)) {
                    ofPaths.add(earlier(earliest, authority));
                }
            }
        }
        return ofPaths.isEmpty()
                ? earliest
                : Collections.max(ofPaths, Comparator.comparing(X509Certificate::getNotAfter));
    }

    private static X509Certificate earlier(X509Certificate one, X509Certificate other) {
        return other.getNotAfter().toInstant().isBefore(one.getNotAfter().toInstant()) ? other : one;
    }

    /** Verifies the signature, because a renewed CA keeps its name. */
    private static boolean hasIssued(X509Certificate issuer, X509Certificate issued) {
        if (!issuer.getSubjectX500Principal().equals(issued.getIssuerX500Principal())) {
            return false;
        }
        try {
            issued.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    private static List<X509Certificate> inOrder(
            PrivateKey key, List<X509Certificate> given, List<X509Certificate> trusted) {
        // A key store often contains its CA twice: in the chain and as a separate entry.
        List<X509Certificate> rest = new ArrayList<>(new LinkedHashSet<>(given));
        List<X509Certificate> ordered = new ArrayList<>();
        X509Certificate next = rest.stream()
                .filter(certificate -> belongs(key, certificate))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        given.isEmpty()
                                ? "chain must contain at least one certificate, but was empty"
                                : "The private key does not belong to the certificate of "
                                        + given.get(0).getSubjectX500Principal()));
        // A cross-signed or renewed issuer has several certificates.
        Comparator<X509Certificate> preferred = Comparator.comparing(
                        (X509Certificate issuer) -> trusted.stream().anyMatch(root -> hasIssued(root, issuer)))
                .thenComparing(X509Certificate::getNotAfter);
        while (next != null) {
            ordered.add(next);
            rest.remove(next);
            X509Certificate issued = next;
            next = rest.stream()
                    .filter(issuer -> hasIssued(issuer, issued))
                    .max(preferred)
                    .orElse(null);
        }
        return List.copyOf(ordered);
    }

    /** Returns whether the certificate's public key verifies a signature made with the private key. */
    private static boolean belongs(PrivateKey key, X509Certificate certificate) {
        String algorithm =
                switch (key.getAlgorithm()) {
                    case "EC" -> "SHA256withECDSA";
                    case "RSA" -> "SHA256withRSA";
                    default -> key.getAlgorithm(); // Ed25519 and similar
                };
        byte[] content = {1, 2, 3};
        try {
            Signature signature = Signature.getInstance(algorithm);
            if (key instanceof RSAKey rsa && algorithm.equals("RSASSA-PSS")) {
                signature.setParameter(Objects.requireNonNullElse(
                        rsa.getParams(), new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, 32, 1)));
            }
            signature.initSign(key);
            signature.update(content);
            byte[] signed = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            signature.update(content);
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false; // a different key type
        }
    }

    @Override
    public String toString() {
        return "TlsMaterial[" + chain.get(0).getSubjectX500Principal() + " " + names() + ", ends " + ends() + ", "
                + trusted.size() + " trusted]";
    }
}
