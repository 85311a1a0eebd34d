package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.spring.support.UnquotingBindHandler;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Writes every property of the configuration metadata in the ways that people do. */
class AllPropertiesTest {

    private static final long HEAP = 512 << 20;
    private static final Map<String, String> TYPES = PropertyMetadata.types(AllPropertiesTest.class.getClassLoader());
    private static final List<JsonNode> PROPERTIES = properties();

    @Test
    void theKnownPropertiesAreThoseOfTheMetadata() {
        assertThat(TYPES.keySet()).hasSizeGreaterThan(50).hasSameElementsAs(names(""));
    }

    @Test
    void aCorrectConfigurationGetsNoWarning() {
        Map<String, Object> file = all(value -> value);
        Map<String, Object> variables = new HashMap<>();
        file.forEach((name, value) -> variables.put(boundVariable(name), value));

        assertThat(warnings(file(file))).isEmpty();
        assertThat(warnings(variables(variables))).isEmpty();
    }

    @Test
    @Tag("ci")
    void everySpellingBindsOrIsReportedWithOneThatDoes() {
        for (JsonNode property : PROPERTIES) {
            for (String key : keys(property)) {
                String value = key.endsWith("]") ? "/a" : sample(property);
                for (String spelling : spellings(key)) {
                    assertBindsOrWarns(file(Map.of(spelling, value)), key, spelling, key);
                    assertBindsOrWarns(variables(Map.of(variable(spelling), value)), key, spelling, boundVariable(key));
                }
                assertThat(binds(variables(Map.of(boundVariable(key), value)), key))
                        .as(key)
                        .isTrue();
            }
        }
    }

    private static void assertBindsOrWarns(ConfigurableEnvironment environment, String key, String as, String right) {
        if (binds(environment, key)) {
            assertThat(warnings(environment)).as(as).isEmpty();
        } else {
            assertThat(warnings(environment)).as(as).singleElement().asString().endsWith("Write '" + right + "'.");
        }
    }

    /** Each separator as each other one, and the usual changes to the whole name. */
    private static List<String> spellings(String name) {
        List<String> spellings = new ArrayList<>(List.of(
                name,
                "spring." + name,
                name.replace('-', '.'),
                name.replace('.', '-'),
                variable(name),
                Pattern.compile("-(.)").matcher(name).replaceAll(dash -> dash.group(1)
                        .toUpperCase(Locale.ROOT))));
        for (int at = 0; at < name.length(); at++) {
            if (name.charAt(at) == '.' || name.charAt(at) == '-') {
                for (String separator : List.of(".", "-", "_", "__", "")) {
                    spellings.add(name.substring(0, at) + separator + name.substring(at + 1));
                }
            }
        }
        return spellings;
    }

    @Test
    void aVariableThatMissesItsMapIsReported() {
        assertThat(warnings(variables(Map.of("GRAPEVINE_HIBERNATE_REGION_MAX_ENTRIES_PRODUCTS", "5"))))
                .singleElement()
                .asString()
                .endsWith("Write 'GRAPEVINE_HIBERNATE_REGIONMAXENTRIES_PRODUCTS'.");
    }

    @Test
    void aMisspellingBesideTheRightNameIsReported() {
        assertThat(warnings(file(Map.of("grapevine.expected.members", "5", "grapevine.expected-members", "3"))))
                .singleElement()
                .asString()
                .startsWith("Ignoring unknown property 'grapevine.expected.members'");
    }

    @Test
    void twoSpellingsThatBindAreReportedAsOneProperty() {
        assertThat(warnings(file(Map.of("grapevine.evictionWait", "1s", "grapevine.eviction-wait", "0"))))
                .singleElement()
                .asString()
                .contains("'grapevine.evictionWait'", "'grapevine.eviction-wait'", "are the same property");
        assertThat(warnings(file(Map.of("grapevine.evictionWait", "0", "grapevine.eviction-wait", "0"))))
                .isEmpty();
        assertThat(warnings(variables(Map.of("GRAPEVINE_EVICTIONWAIT", "1s", "GRAPEVINE_EVICTION_WAIT", "0"))))
                .singleElement()
                .asString()
                .contains("GRAPEVINE_EVICTION_WAIT", "another spelling of it is set too");
    }

    @ParameterizedTest
    @CsvSource({
        "expected-member, expected-members",
        "lease.rule, leases.rule",
        "worker.enabled, workers.enabled",
        "drain-timuot, drain-timeout",
        "caches.names, caches",
        "cache-names, caches",
        "workers, workers.enabled",
        "storage, storage.path",
        "caches.eviction-wait, eviction-wait",
        "discovery.seeds, seeds",
        "probe-interval, membership.probe-interval"
    })
    void aNearMissIsReportedWithTheRightSpelling(String written, String right) {
        assertBindsOrWarns(
                file(Map.of("grapevine." + written, "1")), "grapevine." + right, written, "grapevine." + right);
        String variable = variable("grapevine." + written);
        assertBindsOrWarns(
                variables(Map.of(variable, "1")), "grapevine." + right, variable, variable("grapevine." + right));
    }

    @ParameterizedTest
    @ValueSource(strings = {"grapevine.colour", "grapevine.node"})
    void aNameThatResemblesNoPropertyGetsNoSuggestion(String name) {
        assertThat(warnings(file(Map.of(name, "1")))).singleElement().asString().doesNotContain("Write");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "tls.enabled",
                "storage.enabled",
                "metrics.enabled",
                "tls.name",
                "http.bind",
                "heartbeat",
                "mode",
                "retry",
                "grace-period",
                "max-size",
                "sync-timeout"
            })
    void aPropertyOfAnotherFeatureIsNotSuggested(String name) {
        assertThat(warnings(file(Map.of("grapevine." + name, "1"))))
                .singleElement()
                .asString()
                .doesNotContain("Write");
    }

    @Test
    void everyUnresolvedPlaceholderIsReported() {
        for (JsonNode property : PROPERTIES) {
            for (String key : keys(property)) {
                assertThat(warnings(file(Map.of(key, "a-${POD}"))))
                        .containsExactly(key.replace("[0]", "")
                                + " contains the unresolved placeholder ${POD}."
                                + " Define that property or environment variable.");
            }
        }
        assertThat(warnings(file(Map.of("grapevine.name", "${POD}", "POD", "a", "grapevine.zone", "${ZONE:b}"))))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"private # shared, own line", "private-$(POD), ${NAME}", "/private/$HOSTNAME/a, ${NAME}"})
    void everyCommentAndUnexpandedVariableIsReportedWithoutTheValue(String value, String advice) {
        for (JsonNode property : PROPERTIES) {
            for (String key : keys(property)) {
                if (key.startsWith("grapevine.metadata.")) { // free text
                    continue;
                }
                assertThat(warnings(file(Map.of(key, value))))
                        .singleElement()
                        .asString()
                        .contains(key.replace("[0]", ""), advice)
                        .doesNotContain("private");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"[a, b]", "[a]", "[\"a\",\"b\"]", "[a:1,b:1]", "a b", "a;b", "-a -b"})
    void everyListWithoutPlainCommasIsReported(String value) {
        assertThat(names("List<java.lang.String>")).isNotEmpty().allSatisfy(name -> assertThat(
                        warnings(file(Map.of(name, value))))
                .singleElement()
                .asString()
                .endsWith(name + "=a,b"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "seeds | [::1]:7946, [fe80::1%eth0]:7946 , dns:a:7946,",
                "caches | 'com.shop.Prices$Net, a#b'",
                "caches[0] | user profiles",
                "storage.path | C:/Program Files/$data",
                "metadata.note | [a b; c]",
                "metadata.ticket | fixes #12 for $USD"
            })
    void aValueThatOnlyResemblesAMistakeIsNotReported(String name, String value) {
        assertThat(warnings(file(Map.of("grapevine." + name, value)))).isEmpty();
    }

    @Test
    void anEmptyGroupIsReportedAsSuch() {
        assertThat(warnings(file(Map.of("grapevine.storage", ""))))
                .singleElement()
                .asString()
                .startsWith("'grapevine.storage' is an empty group");
    }

    @Test
    void namesThatOthersSetOrThatAPlaceholderReadsAreNotReported() {
        assertThat(warnings(variables(Map.of(
                        "GRAPEVINE_SEEDS", "${GRAPEVINE_PEERS}",
                        "GRAPEVINE_PEERS", "a:1",
                        "GRAPEVINE_SHOP_SERVICE_HOST", "127.0.0.1",
                        "GRAPEVINE_SHOP_PORT", "tcp://127.0.0.1:80",
                        "GRAPEVINE_SHOP_PORT_80_TCP_PROTO", "tcp",
                        "GRAPEVINES_PLANTED", "3"))))
                .isEmpty();
    }

    @Test
    void everyDurationWithoutAUnitIsReportedUnlessItIsZero() {
        assertThat(names("Duration")).isNotEmpty().allSatisfy(name -> {
            assertThat(warnings(file(Map.of(name, 60))))
                    .containsExactly(name + "=60 has no unit, so it means 60 milliseconds. Write 60s or 60ms.");
            assertThat(warnings(file(Map.of(name, "${time}", "time", "'60'")))).hasSize(1);
            assertThat(warnings(file(Map.of(name, "0")))).isEmpty();
        });
    }

    @Test
    void everySizeThatIsTinyOrAboveTheHeapIsReported() {
        assertThat(names("DataSize")).isNotEmpty().allSatisfy(name -> {
            assertThat(warnings(file(Map.of(name, "8"))))
                    .singleElement()
                    .asString()
                    .contains(name, "8KB or 8MB");
            assertThat(warnings(file(Map.of(name, "8B")))).isEmpty();
            assertThat(warnings(file(Map.of(name, "512MB")))).isEmpty();
            assertThat(warnings(file(Map.of(name, "1GB"))))
                    .hasSize(name.endsWith("per-second") ? 0 : 1)
                    .allMatch(warning -> warning.startsWith(name + "=1GB exceeds the maximum heap of 512MB"));
        });
    }

    @Test
    void anOverriddenValueIsNotReported() {
        ConfigurableEnvironment environment = variables(Map.of("GRAPEVINE_DRAIN_TIMEOUT", "60s"));
        environment.getPropertySources().addLast(new MapPropertySource("file", Map.of("grapevine.drain-timeout", 60)));

        assertThat(warnings(environment)).isEmpty();
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(strings = {"\"%s\"", "'%s'", "%s ", "\u201c%s\u201d"})
    void everyQuotedValueBindsLikeThePlainOne(String quotes) throws ClassNotFoundException {
        ConfigurableEnvironment plain = file(all(value -> value));
        ConfigurableEnvironment quoted = file(all(quotes::formatted));
        for (JsonNode property : PROPERTIES) {
            String name = property.get("name").asString();
            if (property.has("sourceType")) {
                Class<?> type = ClassUtils.forName(property.get("sourceType").asString(), null);
                Class<?> root = type.getNestHost();
                assertThat(bind(quoted, root)).as(name).isEqualTo(bind(plain, root));
            } else if (!name.equals(SecretProperty.NAME)) { // which the builder unquotes, see GrapevineSecretTest
                Class<?> type = ClassUtils.forName(property.get("type").asString(), null);
                assertThat((Object)
                                UnquotingBindHandler.bind(quoted, name, type).get())
                        .isEqualTo(Binder.get(plain).bind(name, type).get());
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"rate-limits.memory, 7MB", "jobs.last-copy-timeout, 7s", "leases.release-delay, 7s"})
    void aVariableWithUnderscoresForDashesReachesItsGroup(String property, String value) {
        String name = "grapevine." + property;

        assertThat(bind(variables(Map.of(variable(name), value)), GrapevineProperties.class))
                .isEqualTo(bind(file(Map.of(name, value)), GrapevineProperties.class));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"max-peers", "shutdown-timeout", "rate-limits.memory", "workers.enabled", "tracing.enabled"})
    void anEmptyValueLeavesAPropertyUnset(String name) {
        for (String empty : List.of("", "''")) {
            assertThat(bind(file(Map.of("grapevine.zone", "a", "grapevine." + name, empty)), GrapevineProperties.class))
                    .isEqualTo(bind(file(Map.of("grapevine.zone", "a")), GrapevineProperties.class));
        }
    }

    @Test
    void quotesDoNotHideAnInvalidValue() {
        assertThatThrownBy(() -> bind(file(Map.of("grapevine.drain-timeout", "'soon'")), GrapevineProperties.class))
                .hasMessageContaining("grapevine.drain-timeout");
    }

    @Test
    void metadataKeepsItsQuotesWithAWarning() {
        ConfigurableEnvironment environment =
                file(Map.of("grapevine.metadata.stage", "'live'", "grapevine.metadata[screen.size]", "27\""));

        assertThat(bind(environment, GrapevineProperties.class).metadata())
                .isEqualTo(Map.of("stage", "'live'", "screen.size", "27\""));
        assertThat(warnings(environment))
                .containsExactly(
                        "The quotes are part of the value of grapevine.metadata.stage. Write it without them.");
    }

    @Test
    void theApplicationsOwnPropertiesKeepTheirQuotes() {
        ConfigurableEnvironment environment = file(Map.of("grapevine.own.password", "a'"));

        assertThat(Binder.get(environment)
                        .bind(
                                "grapevine.own",
                                Bindable.mapOf(String.class, String.class),
                                new UnquotingBindHandler(BindHandler.DEFAULT, environment))
                        .get())
                .containsEntry("password", "a'");
    }

    private static <T> T bind(ConfigurableEnvironment environment, Class<T> type) {
        String prefix = AnnotatedElementUtils.getMergedAnnotation(type, ConfigurationProperties.class)
                .prefix();
        return Binder.get(environment)
                .bind(prefix, Bindable.of(type), new UnquotingBindHandler(BindHandler.DEFAULT, environment))
                .get();
    }

    private static boolean binds(ConfigurableEnvironment environment, String key) {
        Binder binder = Binder.get(environment);
        return key.endsWith(".key") // an entry may be found by its name, and still be missing from its map
                ? binder.bind(key.replaceFirst("\\.key$", ""), Bindable.mapOf(String.class, String.class))
                        .orElse(Map.of())
                        .containsKey("key")
                : binder.bind(key, String.class).isBound()
                        || (key.equals(SecretProperty.NAME) && environment.containsProperty("GRAPEVINE_SECRET"));
    }

    private static List<String> warnings(ConfigurableEnvironment environment) {
        return PropertyInspector.warnings(environment, TYPES, HEAP);
    }

    private static Map<String, Object> all(UnaryOperator<String> written) {
        Map<String, Object> all = new HashMap<>();
        for (JsonNode property : PROPERTIES) {
            String key = keys(property).get(0);
            all.put(key, key.startsWith("grapevine.metadata.") ? "text" : written.apply(sample(property)));
        }
        return all;
    }

    private static List<String> keys(JsonNode property) {
        String name = property.get("name").asString();
        String type = property.get("type").asString();
        return type.contains("Map<")
                ? List.of(name + ".key")
                : type.contains("List<") ? List.of(name, name + "[0]") : List.of(name);
    }

    private static String sample(JsonNode property) {
        String type = property.get("type").asString();
        return property.path("defaultValue").isValueNode() && !type.contains("List<")
                ? property.get("defaultValue").asString()
                : switch (type.substring(type.lastIndexOf('.') + 1)) {
                    case "Integer", "Long>" -> "3";
                    case "Boolean" -> "true";
                    case "Duration" -> "1s";
                    case "DataSize" -> "8MB";
                    default -> type.contains("Map<") ? "1s" : "/a,/b";
                };
    }

    private static String variable(String name) {
        return name.replace("]", "").replaceAll("\\W", "_").toUpperCase(Locale.ROOT);
    }

    private static String boundVariable(String key) {
        return variable(key.endsWith(".key") ? key.replace("-", "") : key);
    }

    private static ConfigurableEnvironment file(Map<String, Object> properties) {
        return environment(new MapPropertySource("file", properties));
    }

    private static ConfigurableEnvironment variables(Map<String, Object> variables) {
        return environment(new SystemEnvironmentPropertySource("systemEnvironment", variables));
    }

    private static ConfigurableEnvironment environment(MapPropertySource source) {
        ConfigurableEnvironment environment = new AbstractEnvironment() {};
        environment.getPropertySources().addFirst(source);
        return environment;
    }

    private static List<String> names(String type) {
        return PROPERTIES.stream()
                .filter(property -> property.get("type").asString().endsWith(type))
                .map(property -> property.get("name").asString())
                .toList();
    }

    private static List<JsonNode> properties() {
        try (InputStream file =
                GrapevineProperties.class.getResourceAsStream("/META-INF/spring-configuration-metadata.json")) {
            Stream<JsonNode> all =
                    JsonMapper.shared().readTree(file).get("properties").valueStream();
            return all.filter(property -> property.get("name").asString().startsWith("grapevine."))
                    .toList();
        } catch (IOException unreadable) {
            throw new AssertionError(unreadable);
        }
    }
}
