package dev.grapevine.spring;

import java.util.List;
import java.util.function.Function;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.core.env.Environment;

/** Rejects common misspellings of properties. {@link PropertyInspector} warns of all other unknown ones. */
final class UnknownPropertyDetector {

    private UnknownPropertyDetector() {}

    /**
     * Checks the environment.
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
