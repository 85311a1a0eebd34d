package dev.grapevine.spring;

import dev.grapevine.internal.Arguments;
import dev.grapevine.internal.Secrets;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.Environment;

/**
 * Reads {@code grapevine.secret}. It belongs to no properties bean, and its errors avoid Spring's exceptions for
 * properties, because Spring prints the values of both.
 */
final class SecretProperty {

    static final String NAME = "grapevine.secret";

    /** Spring binds this name only in the environment, but people also import it from an env file or a config tree. */
    private static final String VARIABLE = "GRAPEVINE_SECRET";

    private SecretProperty() {}

    static boolean isVariableInFile(ConfigurationPropertyName name, Environment environment) {
        return name.toString().equals("grapevinesecret") && environment.containsProperty(VARIABLE);
    }

    /** Returns the validated secrets, of which there may be none. */
    static List<String> read(Environment environment) {
        try {
            return Secrets.parse(values(environment).toArray(String[]::new));
        } catch (IllegalArgumentException invalid) {
            throw new GrapevineBindException(invalid);
        }
    }

    static GrapevineBindException failure(String problem) {
        return new GrapevineBindException(new IllegalArgumentException(problem));
    }

    /** Fails if a secret is set in a way that Spring ignores, which could leave the port open, or rejects and prints. */
    static void checkSpelling(Environment environment) {
        for (String name : List.of("grapevine.secrets", "grapevine.tls.secret", "grapevine.tls.secrets")) {
            if (!bind(environment, name).orElseGet(List::of).isEmpty()) {
                throw failure("The property '" + name + "' is unknown. Write '" + NAME + "'");
            }
        }
    }

    /** Returns whether a property is the secret, or repeats it, like a variable to which the secret refers. */
    static boolean reveals(Environment environment, String key, String value) {
        return ConfigurationPropertyName.adapt(key.replace('_', '.'), '.')
                        .toString()
                        .startsWith(NAME)
                || values(environment).stream()
                        .flatMap(entry -> Stream.of(entry.split(",", -1)))
                        .map(Arguments::unquote)
                        .anyMatch(secret -> !secret.isEmpty() && value.contains(secret));
    }

    private static List<String> values(Environment environment) {
        return bind(environment, NAME)
                .orElseGet(() -> List.of(environment.resolvePlaceholders("${" + VARIABLE + ":}")));
    }

    private static BindResult<List<String>> bind(Environment environment, String name) {
        return Binder.get(environment).bind(name, Bindable.listOf(String.class), new IgnoreErrorsBindHandler());
    }
}
