package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.restart.RestartableGrapevine;
import dev.grapevine.tls.Tls;
import dev.grapevine.tls.TlsStatus;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;

/** Fails startup if the properties request TLS but the bound node does not use it, even if it is user-defined. */
final class TlsRequirement {

    private static final Logger LOG = LoggerFactory.getLogger(TlsRequirement.class);

    /** Includes nonexistent properties that users write by analogy with {@code server.ssl}. */
    private static final Pattern ASKS_FOR_TLS =
            Pattern.compile("(grapevine\\.(?:(?:links|transport|security)\\.)?(?:m?tls|ssl)).*");

    private static final Set<String> OFF = Set.of("false", "off", "no", "none", "disabled", "0");

    private TlsRequirement() {}

    static void check(Grapevine grapevine, GrapevineTlsProperties properties, Environment environment) {
        Tls.Mode mode = grapevine.currentTls().map(TlsStatus::mode).orElse(null);
        boolean isOpen = mode == null || (mode == Tls.Mode.OPTIONAL && properties.toMode() != Tls.Mode.OPTIONAL);
        if (isOpen && !SecretProperty.read(environment).isEmpty()) {
            throw SecretProperty.failure(
                    "The node accepts peers without the secret, because the application's own Grapevine bean or customizer does not use 'grapevine.secret'. Replace the bean with a GrapevineBuilderCustomizer, or call secret(...) on its builder");
        }
        if (isOpen && properties.isSet()) {
            throw new InvalidConfigurationPropertyValueException(
                    "grapevine.tls.bundle",
                    properties.bundle(),
                    "The node accepts peers without TLS, because the application's own Grapevine bean or customizer does not use 'grapevine.tls'. Replace the bean with a GrapevineBuilderCustomizer, or call tls(...) on its builder.");
        }
        if (properties.bundle() != null && !(grapevine instanceof RestartableGrapevine)) {
            LOG.warn(
                    "The application's Grapevine bean has its own TLS settings: 'grapevine.tls', the bundle's options and GrapevineAdmission beans do not apply");
        }
        if (mode == null) {
            for (var source : ConfigurationPropertySources.get(environment)) {
                if (source instanceof IterableConfigurationPropertySource names) {
                    names.forEach(name -> check(name.toString(), environment));
                }
            }
        }
    }

    private static void check(String property, Environment environment) {
        Matcher name = ASKS_FOR_TLS.matcher(property);
        if (!name.matches()) {
            return;
        }
        String value = value(property, environment);
        if ((!value.isEmpty() || property.endsWith(".bundle"))
                && !OFF.contains(value)
                && !OFF.contains(value(name.group(1) + ".enabled", environment))) {
            // Not an InvalidConfigurationPropertyValueException: its analysis prints the value, which may be a
            // password.
            throw new IllegalStateException(
                    "The property '" + property
                            + "' is unknown, so the node would run without TLS. Set 'grapevine.tls.bundle' to the name of a bundle under 'spring.ssl.bundle'.");
        }
    }

    private static String value(String property, Environment environment) {
        return Binder.get(environment)
                .bind(property, String.class)
                .orElseGet(() -> "")
                .strip()
                .toLowerCase(Locale.ROOT);
    }
}
