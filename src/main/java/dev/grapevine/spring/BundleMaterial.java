package dev.grapevine.spring;

import dev.grapevine.tls.TlsMaterial;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.NoSuchSslBundleException;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.util.StringUtils;

/**
 * Extracts the node's key and certificates from a {@code spring.ssl.bundle} bundle.
 *
 * <p>Spring Boot ignores a truncated last PEM block, so a half-written trust file can drop a CA unnoticed.
 */
final class BundleMaterial {

    /** Matches a key without its BEGIN line. Spring treats one as a file name and would reveal it in messages. */
    private static final Pattern BARE_KEY = Pattern.compile("[A-Za-z0-9+/=]{50,}[A-Za-z0-9+/=\\s]*");

    private final String name;
    private final SslBundle bundle;
    private final boolean isPem;

    private BundleMaterial(String name, SslBundle bundle) {
        this.name = name;
        this.bundle = bundle;
        this.isPem = bundle.getStores() instanceof PemSslStoreBundle;
    }

    /** The material extracted from a key store and a trust store. */
    private record Taken(KeyStore keys, KeyStore trusted, TlsMaterial material) {}

    /**
     * Returns a supplier of the bundle's current material. The result is cached while the stores are unchanged, because
     * decrypting a key takes milliseconds and the node polls every few seconds.
     *
     * @param name the bundle's name
     * @param bundles the application's bundles
     * @return a supplier of the key, chain and trusted CAs. If one is missing or invalid, it throws an
     *     {@link IllegalArgumentException} that names the bundle, the cause and the property
     */
    static Supplier<TlsMaterial> of(String name, SslBundles bundles) {
        AtomicReference<@Nullable Taken> last = new AtomicReference<>();
        return () -> last.updateAndGet(before -> new BundleMaterial(name, find(name, bundles)).take(before))
                .material();
    }

    private static SslBundle find(String name, SslBundles bundles) {
        try {
            return bundles.getBundle(name);
        } catch (NoSuchSslBundleException e) {
            throw new IllegalArgumentException(
                    "TLS: the SSL bundle '" + name + "' does not exist (available: " + bundles.getBundleNames()
                            + "); define it under 'spring.ssl.bundle.pem." + name + "' or 'spring.ssl.bundle.jks."
                            + name + "'",
                    e);
        }
    }

    private Taken take(@Nullable Taken before) {
        KeyStore keys = store("keystore", bundle.getStores()::getKeyStore);
        KeyStore trusted = store("truststore", bundle.getStores()::getTrustStore);
        if (before != null && keys.equals(before.keys) && trusted.equals(before.trusted)) {
            return before;
        }
        try {
            String alias = alias(keys);
            return new Taken(keys, trusted, fitting(key(keys, alias), chain(keys, alias), authorities(trusted)));
        } catch (KeyStoreException e) {
            throw new IllegalStateException(e); // thrown only by stores that were never loaded
        }
    }

    private TlsMaterial fitting(PrivateKey key, List<X509Certificate> chain, List<X509Certificate> authorities) {
        try {
            return new TlsMaterial(key, chain, authorities);
        } catch (IllegalArgumentException e) {
            throw problem("has a key and certificates that do not match: " + e.getMessage(), "keystore.*");
        }
    }

    private KeyStore store(String kind, Supplier<@Nullable KeyStore> loading) {
        KeyStore store;
        try {
            store = loading.get();
        } catch (IllegalStateException e) {
            throw problem("has a " + kind + " that cannot be read: " + text(e), kind + ".*");
        }
        if (store == null) {
            throw problem("has no " + kind, kind + (isPem ? ".certificate" : ".location"));
        }
        return store;
    }

    /** Returns Spring Boot's message and the first cause that adds to it, with keys redacted. */
    private static String text(Throwable failure) {
        String text = String.valueOf(failure.getMessage());
        Throwable cause = failure.getCause();
        while (cause != null && text.contains(String.valueOf(cause.getMessage()))) {
            cause = cause.getCause();
        }
        String all = cause == null ? text : text + " (" + cause.getMessage() + ")";
        return BARE_KEY.matcher(all).replaceAll("…");
    }

    /** Returns the alias that the bundle specifies, or else that of the only key. */
    private String alias(KeyStore keys) throws KeyStoreException {
        String wanted = bundle.getKey().getAlias();
        boolean isNamed = StringUtils.hasLength(wanted);
        List<String> all = new ArrayList<>();
        List<String> fitting = new ArrayList<>();
        for (String alias : Collections.list(keys.aliases())) {
            if (keys.isKeyEntry(alias)) {
                all.add(alias);
                if (!isNamed || alias.equalsIgnoreCase(wanted)) {
                    fitting.add(alias);
                }
            }
        }
        if (all.isEmpty()) {
            throw problem("has no private key", isPem ? "keystore.private-key" : "keystore.location");
        } else if (fitting.size() != 1) {
            throw problem(
                    "has the keys " + all
                            + (isNamed ? ", but none with the alias '" + wanted + "'" : ", but selects none"),
                    "key.alias");
        }
        return fitting.get(0);
    }

    private PrivateKey key(KeyStore keys, String alias) {
        String own = bundle.getKey().getPassword();
        String password = own != null ? own : bundle.getStores().getKeyStorePassword();
        try {
            if (keys.getKey(alias, password == null ? null : password.toCharArray()) instanceof PrivateKey key) {
                return key;
            }
        } catch (GeneralSecurityException e) {
            throw problem(
                    "has a key '" + alias + "' that cannot be decrypted with the configured password", "key.password");
        }
        throw problem("has a key '" + alias + "' that is not a private key", "key.alias");
    }

    private static List<X509Certificate> chain(KeyStore keys, String alias) throws KeyStoreException {
        return Stream.of(keys.getCertificateChain(alias))
                .map(X509Certificate.class::cast)
                .toList();
    }

    private List<X509Certificate> authorities(KeyStore trusted) throws KeyStoreException {
        List<X509Certificate> authorities = new ArrayList<>();
        for (String alias : Collections.list(trusted.aliases())) {
            if (trusted.getCertificate(alias) instanceof X509Certificate certificate) {
                authorities.add(certificate);
            }
        }
        if (authorities.isEmpty()) {
            throw problem("has no certificate in its truststore", "truststore." + (isPem ? "certificate" : "location"));
        }
        return authorities;
    }

    /** Creates the exception without a cause, whose message might reveal a key. */
    private IllegalArgumentException problem(String what, String property) {
        return new IllegalArgumentException("TLS: the SSL bundle '" + name + "' " + what + "; set 'spring.ssl.bundle."
                + (isPem ? "pem." : "jks.") + name + "." + property + "'");
    }
}
