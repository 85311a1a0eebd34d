package dev.grapevine.spring;

import dev.grapevine.tls.Tls;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslOptions;
import org.springframework.util.StringUtils;

/**
 * Configuration properties of mutual TLS between instances.
 *
 * @param bundle Name of the bundle under spring.ssl.bundle that holds this instance's key and certificate and the
 *     trusted CAs. An alternative to grapevine.secret.
 * @param mode Whether instances without the secret or a certificate are refused (required) or accepted while a cluster migrates (optional).
 *     Defaults to required.
 * @param peerNames DNS names or URIs. A peer's certificate must match one of them. Defaults to the names in this
 *     instance's certificate.
 */
@ConfigurationProperties(prefix = "grapevine.tls", ignoreUnknownFields = false)
record GrapevineTlsProperties(
        @Nullable String bundle,
        @DefaultValue("") String mode,
        @DefaultValue List<String> peerNames) {

    private static final Logger LOG = LoggerFactory.getLogger(GrapevineTlsProperties.class);
    private static final String BUNDLE = "grapevine.tls.bundle";

    GrapevineTlsProperties {
        if (!peerNames.stream().allMatch(StringUtils::hasText)) {
            throw new InvalidConfigurationPropertyValueException(
                    "grapevine.tls.peer-names", peerNames, "Peer names must not be empty.");
        }
    }

    /** Returns whether any of these properties is set, even to an empty bundle name. */
    boolean isSet() {
        return bundle != null || !mode.isEmpty() || !peerNames.isEmpty();
    }

    /** The property is text, because an empty enum counts as unbound, and so could not override another source. */
    Tls.Mode toMode() {
        return switch (mode.toLowerCase(Locale.ROOT)) {
            case "", "required" -> Tls.Mode.REQUIRED;
            case "optional" -> Tls.Mode.OPTIONAL;
            default ->
                throw new InvalidConfigurationPropertyValueException(
                        "grapevine.tls.mode", mode, "It must be 'required' or 'optional'.");
        };
    }

    /**
     * Returns the node's TLS settings.
     *
     * @param bundles the source of the key and certificates
     * @param rules the admission rules, all of which must admit a peer
     * @return the settings, or null if there is neither a secret nor a bundle
     * @throws InvalidConfigurationPropertyValueException if the bundle cannot be used
     */
    @Nullable Tls toTls(
            String cluster,
            List<String> secrets,
            ObjectProvider<SslBundles> bundles,
            ObjectProvider<GrapevineAdmission> rules) {
        Tls.Mode valid = toMode();
        List<GrapevineAdmission> all = rules.orderedStream().toList();
        if (secrets.isEmpty() && !isSet()) {
            if (!all.isEmpty()) {
                LOG.warn(
                        "GrapevineAdmission beans are ignored because '{}' is not set, and there is no secret", BUNDLE);
            }
            return null;
        }
        return (secrets.isEmpty() ? ofBundle(bundles) : ofSecret(cluster, secrets))
                .withMode(valid)
                .withAdmission((names, peer) -> all.stream().allMatch(rule -> rule.admits(names, peer)));
    }

    private Tls ofSecret(String cluster, List<String> secrets) {
        if (StringUtils.hasText(bundle) || !peerNames.isEmpty()) {
            throw SecretProperty.failure("'" + SecretProperty.NAME + "' cannot be combined with '" + BUNDLE
                    + "' or its peer names. Remove one of them");
        }
        return Tls.secret(cluster, secrets.toArray(String[]::new));
    }

    private Tls ofBundle(ObjectProvider<SslBundles> bundles) {
        String name = bundle;
        if (name == null || name.isBlank()) { // a missing secret or bundle must not leave the cluster unprotected
            throw new InvalidConfigurationPropertyValueException(
                    BUNDLE,
                    bundle,
                    "TLS requires a secret or certificates. Name a bundle under 'spring.ssl.bundle', set '"
                            + SecretProperty.NAME + "', or remove all properties under 'grapevine.tls'.");
        }
        SslBundles known = bundles.getIfAvailable(DefaultSslBundleRegistry::new);
        Tls tls = Tls.of(BundleMaterial.of(name, known)).withPeerNames(peerNames);
        PropertyValidator.valid(BUNDLE, name, () -> {
            tls.withPeerNames(List.of()).checkNames(tls.material());
            restrict(tls, known.getBundle(name).getOptions());
        });
        PropertyValidator.valid("grapevine.tls.peer-names", peerNames, () -> tls.checkNames(tls.material()));
        // The node polls for updates. Without a handler, Spring Boot would warn at each update that it may be ignored.
        known.addBundleUpdateHandler(name, updated -> {});
        return restrict(tls, known.getBundle(name).getOptions());
    }

    private static Tls restrict(Tls tls, SslOptions options) {
        String[] protocols = options.getEnabledProtocols();
        String[] ciphers = options.getCiphers();
        return tls.withProtocols(protocols == null || protocols.length == 0 ? tls.protocols() : List.of(protocols))
                .withCiphers(ciphers == null ? List.of() : List.of(ciphers));
    }
}
