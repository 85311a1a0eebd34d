package dev.grapevine.spring;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.core.env.Environment;

/** Detects unknown {@code grapevine.*} properties, which would otherwise be silently ignored. */
final class UnknownPropertyDetector {

    private static final Logger log = LoggerFactory.getLogger(UnknownPropertyDetector.class);

    /** Properties that are bound elsewhere. Their packages depend on this one, so they are listed by name. */
    private static final List<String> OTHERS = List.of(
            "grapevine.caches",
            "grapevine.eviction-wait",
            "grapevine.http.await-sync",
            "grapevine.http.sync-timeout",
            "grapevine.http.excluded-paths",
            "grapevine.streams.heartbeat",
            "grapevine.streams.retry",
            "grapevine.streams.retention",
            "grapevine.streams.buffer-size",
            "grapevine.streams.max-clients",
            "grapevine.streams.client.enabled",
            GrapevineTracingAutoConfiguration.ENABLED,
            "grapevine.workers.enabled",
            "grapevine.leases.rule",
            NodeFactory.STATE_BUDGET,
            NodeFactory.MAX_PEERS,
            NodeFactory.SHUTDOWN_TIMEOUT,
            StorageConfigurer.BACKUP_PATH);

    /** An unknown TLS property fails startup, and Kubernetes sets the other two groups for a service named grapevine. */
    private static final List<String> UNCHECKED_GROUPS =
            List.of("grapevine.tls", "grapevine.service", "grapevine.port");

    private UnknownPropertyDetector() {}

    /**
     * Rejects common misspellings, and warns of all other unknown properties.
     *
     * @throws InvalidConfigurationPropertyValueException for a common misspelling; the message names the intended
     *     property
     */
    static void check(Environment environment) {
        check(environment, "grapevine.seed", seeds -> "grapevine.seeds=" + seeds);
        check(environment, "grapevine.cache", names -> "grapevine.caches=" + names);
        check(environment, "grapevine.cluster.name", name -> "grapevine.cluster=" + name);
        check(environment, "grapevine.port", port -> "grapevine.bind=0.0.0.0:" + port);
        check(environment, "grapevine.storage.dir", path -> "grapevine.storage.path=" + path);
        check(environment, "grapevine.storage.directory", path -> "grapevine.storage.path=" + path);
        for (String seed : List.of("local", "database")) {
            String property = "grapevine.seeds." + seed;
            if (environment.containsProperty(property)) {
                throw new InvalidConfigurationPropertyValueException(
                        property, "", "YAML reads this seed as a key. Write it in quotes: seeds: \"" + seed + ":\".");
            }
        }
        unread(environment)
                .filter(property -> !isReadElsewhere(property))
                .forEach(property ->
                        log.warn("Ignoring unknown property '{}': {}", property.getName(), property.getOrigin()));
    }

    private static boolean isReadElsewhere(ConfigurationProperty property) {
        ConfigurationPropertyName name = property.getName();
        int last = name.getNumberOfElements() - 1;
        String index = name.isNumericIndex(last) ? "[" + name.getElement(last, Form.UNIFORM) + "]" : "";
        return OTHERS.stream().anyMatch(other -> bindsTo(property, ConfigurationPropertyName.of(other + index)))
                || UNCHECKED_GROUPS.stream()
                        .map(ConfigurationPropertyName::of)
                        .anyMatch(group -> group.equals(name) || group.isAncestorOf(name));
    }

    private static Stream<ConfigurationProperty> unread(Environment environment) {
        Set<ConfigurationPropertyName> sought = new HashSet<>();
        BindHandler seeking = new BindHandler() {
            @Override
            public <T> Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
                sought.add(name);
                return target;
            }
        };
        try {
            Binder.get(environment)
                    .bind(
                            "grapevine",
                            Bindable.of(GrapevineProperties.class),
                            new NoUnboundElementsBindHandler(seeking));
        } catch (BindException error) {
            if (error.getCause() instanceof UnboundConfigurationPropertiesException unbound) {
                return unbound.getUnboundProperties().stream()
                        .filter(property -> sought.stream().noneMatch(name -> bindsTo(property, name)));
            }
        }
        return Stream.empty();
    }

    /** Asks the source: expected.members binds to expected-members as GRAPEVINE_EXPECTED_MEMBERS, but not in a file. */
    private static boolean bindsTo(ConfigurationProperty property, ConfigurationPropertyName name) {
        ConfigurationPropertySource source = property.getSource();
        return letters(name).equals(letters(property.getName()))
                && source != null
                && source.getConfigurationProperty(name) != null;
    }

    private static String letters(ConfigurationPropertyName name) {
        return name.toString().replaceAll("[.-]", "");
    }

    private static void check(Environment environment, String property, Function<String, String> meant) {
        List<String> values = Binder.get(environment)
                .bind(property, Bindable.listOf(String.class), new IgnoreErrorsBindHandler())
                .orElse(List.of());
        String value = String.join(",", values);
        // For a service named grapevine, Kubernetes sets GRAPEVINE_PORT=tcp://10.0.0.1:7946 in each container, and
        // GRAPEVINE_PORT_7946_TCP, which does not bind as a list.
        if (!value.isBlank() && !value.contains("://")) {
            throw new InvalidConfigurationPropertyValueException(
                    property, value, "The property is unknown. Write '" + meant.apply(value) + "'.");
        }
    }
}
