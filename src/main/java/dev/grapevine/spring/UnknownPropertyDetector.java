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
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.core.env.Environment;

/** Finds properties that do not exist and that people write all the same. Nothing would say that they are ignored. */
final class UnknownPropertyDetector {

    private static final Logger log = LoggerFactory.getLogger(UnknownPropertyDetector.class);

    /** These are read elsewhere. Kubernetes sets the last two for a service that is named grapevine. */
    private static final List<String> OTHERS =
            List.of("grapevine.tls", "grapevine.caches", "grapevine.service", "grapevine.port");

    private UnknownPropertyDetector() {}

    /**
     * Fails if there is one whose meaning is known, and warns of others.
     *
     * @throws InvalidConfigurationPropertyValueException names the property that is meant
     */
    static void check(Environment environment) {
        check(environment, "grapevine.seed", seeds -> "grapevine.seeds=" + seeds);
        check(environment, "grapevine.cache", names -> "grapevine.caches=" + names);
        check(environment, "grapevine.cluster.name", name -> "grapevine.cluster=" + name);
        check(environment, "grapevine.port", port -> "grapevine.bind=0.0.0.0:" + port);
        unread(environment)
                .filter(property -> OTHERS.stream()
                        .map(ConfigurationPropertyName::of)
                        .noneMatch(other -> other.equals(property.getName()) || other.isAncestorOf(property.getName())))
                .forEach(property -> log.warn(
                        "There is no property '{}', so it is ignored: {}", property.getName(), property.getOrigin()));
    }

    private static Stream<ConfigurationProperty> unread(Environment environment) {
        Set<String> sought = new HashSet<>();
        BindHandler seeking = new BindHandler() {
            @Override
            public <T> Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
                sought.add(letters(name));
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
                        .filter(property -> !sought.contains(letters(property.getName())));
            }
        }
        return Stream.empty();
    }

    /** The variable GRAPEVINE_EXPECTED_MEMBERS is read as expected-members, and named expected.members. */
    private static String letters(ConfigurationPropertyName name) {
        return name.toString().replaceAll("[.-]", "");
    }

    private static void check(Environment environment, String property, Function<String, String> meant) {
        List<String> values = Binder.get(environment)
                .bind(property, Bindable.listOf(String.class), new IgnoreErrorsBindHandler())
                .orElse(List.of());
        String value = String.join(",", values);
        // Kubernetes tells each container of a service named grapevine: GRAPEVINE_PORT=tcp://10.0.0.1:7946, and
        // GRAPEVINE_PORT_7946_TCP, which is no list.
        if (!value.isBlank() && !value.contains("://")) {
            throw new InvalidConfigurationPropertyValueException(
                    property, value, "There is no such property. Write '" + meant.apply(value) + "'.");
        }
    }
}
