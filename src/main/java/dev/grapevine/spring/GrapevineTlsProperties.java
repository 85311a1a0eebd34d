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
 * Properties of mutual TLS between the instances.
 *
 * @param bundle Name of the bundle of spring.ssl.bundle that has this instance's key and certificate and the trusted
 *     authorities; default: links without TLS.
 * @param mode Whether instances without TLS are kept out (required) or take part while a cluster is switched (optional);
 *     default: required.
 * @param peerNames DNS names or URIs, one of which the certificate of another instance has to have; default: those of
 *     this instance's own.
 */
@ConfigurationProperties(prefix = "grapevine.tls", ignoreUnknownFields = false)
record GrapevineTlsProperties(
        @Nullable String bundle,
        Tls.@Nullable Mode mode,
        @DefaultValue List<String> peerNames) {

    private static final Logger LOG = LoggerFactory.getLogger(GrapevineTlsProperties.class);
    private static final String BUNDLE = "grapevine.tls.bundle";

    /** A bundle that was left empty, or whose property is misspelt, must not open the cluster to everybody. */
    GrapevineTlsProperties {
        boolean isWanted = bundle != null || mode != null || !peerNames.isEmpty();
        if (isWanted && !StringUtils.hasText(bundle)) {
            throw new InvalidConfigurationPropertyValueException(
                    BUNDLE,
                    bundle,
                    "TLS needs a key and certificates. Name a bundle of 'spring.ssl.bundle' that has them, or set none of "
                            + "'grapevine.tls'.");
        }
        if (!peerNames.stream().allMatch(StringUtils::hasText)) {
            throw new InvalidConfigurationPropertyValueException(
                    "grapevine.tls.peer-names", peerNames, "A name is empty.");
        }
    }

    /**
     * The node's TLS.
     *
     * @param bundles where key and certificates are
     * @param rules each is asked who is let in
     * @return TLS, or null if no bundle is named
     * @throws InvalidConfigurationPropertyValueException if the bundle cannot be used
     */
    @Nullable Tls toTls(ObjectProvider<SslBundles> bundles, ObjectProvider<GrapevineAdmission> rules) {
        List<GrapevineAdmission> all = rules.orderedStream().toList();
        String name = bundle;
        if (name == null) {
            if (!all.isEmpty()) {
                LOG.warn("No GrapevineAdmission is asked, because '{}' is not set", BUNDLE);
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
        // The node asks by itself; where nobody wants to hear of updates, Spring Boot warns at each that they may not
        // be taken.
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
