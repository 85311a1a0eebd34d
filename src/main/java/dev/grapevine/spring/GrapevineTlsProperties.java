package dev.grapevine.spring;

import dev.grapevine.tls.Tls;
import java.util.List;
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
 *     trusted CAs. By default, links do not use TLS.
 * @param mode Whether instances without TLS are refused (required) or accepted while a cluster migrates (optional).
 *     Defaults to required.
 * @param peerNames DNS names or URIs. A peer's certificate must match one of them. Defaults to the names in this
 *     instance's certificate.
 */
@ConfigurationProperties(prefix = "grapevine.tls", ignoreUnknownFields = false)
record GrapevineTlsProperties(
        @Nullable String bundle,
        Tls.@Nullable Mode mode,
        @DefaultValue List<String> peerNames) {

    private static final Logger LOG = LoggerFactory.getLogger(GrapevineTlsProperties.class);
    private static final String BUNDLE = "grapevine.tls.bundle";

    /** An empty or misspelled bundle property must not leave the cluster unprotected. */
    GrapevineTlsProperties {
        boolean isWanted = bundle != null || mode != null || !peerNames.isEmpty();
        if (isWanted && !StringUtils.hasText(bundle)) {
            throw new InvalidConfigurationPropertyValueException(
                    BUNDLE,
                    bundle,
                    "TLS requires a key and certificates. Name a bundle under 'spring.ssl.bundle' that has them, or remove all properties under "
                            + "'grapevine.tls'.");
        }
        if (!peerNames.stream().allMatch(StringUtils::hasText)) {
            throw new InvalidConfigurationPropertyValueException(
                    "grapevine.tls.peer-names", peerNames, "Peer names must not be empty.");
        }
    }

    /**
     * Returns the node's TLS settings.
     *
     * @param bundles the source of the key and certificates
     * @param rules the admission rules, all of which must admit a peer
     * @return the settings, or null if no bundle is set
     * @throws InvalidConfigurationPropertyValueException if the bundle cannot be used
     */
    @Nullable Tls toTls(ObjectProvider<SslBundles> bundles, ObjectProvider<GrapevineAdmission> rules) {
        List<GrapevineAdmission> all = rules.orderedStream().toList();
        String name = bundle;
        if (name == null) {
            if (!all.isEmpty()) {
                LOG.warn("GrapevineAdmission beans are ignored because '{}' is not set", BUNDLE);
            }
            return null;
        }
        SslBundles known = bundles.getIfAvailable(DefaultSslBundleRegistry::new);
        Tls tls = Tls.of(BundleMaterial.of(name, known))
                .withMode(mode == null ? Tls.Mode.REQUIRED : mode)
                .withPeerNames(peerNames)
                .withAdmission((names, peer) -> all.stream().allMatch(rule -> rule.admits(names, peer)));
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
