package dev.grapevine.spring.test;

import dev.grapevine.spring.GrapevineBuilderCustomizer;
import dev.grapevine.spring.support.PropertyText;
import dev.grapevine.test.LoopbackCluster;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.Resource;

/**
 * Isolates a node in tests: it binds a free loopback port, and has no seeds, secret, storage or expected members. Cached
 * contexts stay open while others start, so they cannot share a port, a cluster name or a directory.
 *
 * <p>Values from the application's own files are meant for production and are overridden. Values from the test's
 * annotations, test resources, the command line or the environment are kept.
 *
 * <p>A test that sets a storage path keeps the application's cluster name, so that it can reopen a directory or a copy.
 * The other members of its cluster get temporary directories.
 */
final class TestSettings {

    private static final String SOURCE = "grapevineTest";
    private static final String SEEDS = "grapevine.seeds";
    private static final String CLUSTER = "grapevine.cluster";
    private static final String SECRET = "grapevine.secret";
    private static final String STORAGE = "grapevine.storage.path";
    private static final String EXPECTED = "grapevine.expected-members";
    private static final String RETIRE = "grapevine.retire-absent-members";

    /**
     * Matches test resources, in directories such as target/test-classes, build/resources/test and out/test/resources.
     */
    private static final Pattern TEST_RESOURCE_PATH =
            Pattern.compile("/[^/]*test[^/]*/([^/]+/)?(config/)?[^/]+$", Pattern.CASE_INSENSITIVE);

    private final ConfigurableEnvironment environment;
    private final List<String> profiles;

    private TestSettings(ConfigurableEnvironment environment, List<String> profiles) {
        this.environment = environment;
        this.profiles = profiles;
    }

    /**
     * Adds the overrides with the highest precedence, except for properties that the test sets itself.
     *
     * @param profiles the profiles that the test activates
     */
    static void apply(ConfigurableEnvironment environment, String... profiles) {
        TestSettings test = new TestSettings(environment, List.of(profiles));
        Map<String, Object> settings = new LinkedHashMap<>();
        settings.put("grapevine.bind", "127.0.0.1:0");
        settings.put("grapevine.advertise", "");
        if (!test.makes(SEEDS)) { // a test that sets seeds wants to join the application's cluster
            settings.put(SEEDS, "");
            settings.put(EXPECTED, ""); // production's instances are absent
            settings.put(RETIRE, "false");
            settings.put(CLUSTER, LoopbackCluster.newName());
        }
        if (!test.makes(SEEDS) || "".equals(environment.getProperty(SEEDS))) {
            settings.put("grapevine.maps.ready-grace-period", "0s"); // no cluster will dial a free port
        }
        if (!test.makes("grapevine.bind")) { // the port is on loopback, but a bean may still add production's seeds
            settings.put("grapevine.trusted-network", "true");
        }
        if (!test.makes(SECRET) && !test.joinsWithSecret()) {
            settings.put(SECRET, "");
            if (!environment.containsProperty("grapevine.tls.bundle")) {
                settings.put("grapevine.tls.mode", "");
            }
        }
        if (test.makes(STORAGE)
                && !PropertyText.text(environment.getProperty(STORAGE)).isEmpty()) {
            settings.remove(CLUSTER); // a directory can be reopened only under the same cluster name
        } else if (environment.containsProperty(STORAGE)) {
            settings.put(STORAGE, "");
        }
        settings.keySet().removeIf(test::makes);
        environment.getPropertySources().addFirst(new MapPropertySource(SOURCE, settings));
    }

    /** Overrides the same two settings of majorities where the application's customizers make them. */
    static void overrideCustomizers(ConfigurableEnvironment environment, ConfigurableListableBeanFactory beans) {
        PropertySource<?> settings =
                Objects.requireNonNull(environment.getPropertySources().get(SOURCE));
        if (beans.getBeanNamesForType(GrapevineBuilderCustomizer.class, true, false).length > 0) {
            // A registered instance follows all bean definitions, so it has the last word.
            beans.registerSingleton("grapevineTestOverrides", (GrapevineBuilderCustomizer) builder -> {
                if (settings.containsProperty(EXPECTED)) {
                    builder.expectedMembers(1);
                }
                if (settings.containsProperty(RETIRE)) {
                    builder.retireAbsentMembers(false);
                }
            });
        }
    }

    /** Returns whether the test sets seeds, and the application's files yield a secret that those may require. */
    private boolean joinsWithSecret() {
        List<String> secrets = Binder.get(environment)
                .bind(SECRET, Bindable.listOf(String.class))
                .orElseGet(List::of);
        return makes(SEEDS)
                && !"".equals(environment.getProperty(SEEDS))
                && !PropertyText.list(secrets).isEmpty()
                && secrets.stream().noneMatch(secret -> secret.contains("${"));
    }

    private boolean makes(String setting) {
        return environment.getPropertySources().stream()
                .filter(source -> !ConfigurationPropertySources.isAttachedConfigurationPropertySource(source))
                .filter(source -> !source.getName().equals(SOURCE)) // inherited from the parent context
                .anyMatch(source -> Stream.of(setting, setting + "[0]")
                        .anyMatch(key -> source.containsProperty(key) && isSetByTest(source, key)));
    }

    private boolean isSetByTest(PropertySource<?> source, String key) {
        @Nullable Origin origin = OriginLookup.getOrigin(source, key);
        @Nullable Resource file = origin instanceof TextResourceOrigin text ? text.getResource() : null;
        if (file == null) {
            return true;
        }
        String name = String.valueOf(file.getFilename());
        return profiles.stream().anyMatch(profile -> name.contains("-" + profile + "."))
                || TEST_RESOURCE_PATH.matcher(url(file)).find();
    }

    private static String url(Resource file) {
        try {
            return file.getURL().toString();
        } catch (IOException nowhere) {
            return "";
        }
    }
}
