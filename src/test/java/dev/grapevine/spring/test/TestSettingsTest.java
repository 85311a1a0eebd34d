package dev.grapevine.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineBuilderCustomizer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** Which settings hold in a test: files are where build tools put them. */
class TestSettingsTest {

    private static final String PRODUCTION = """
            grapevine.bind=0.0.0.0:7946
            grapevine.advertise=orders.example
            grapevine.cluster=orders
            grapevine.seeds[0]=orders-0.orders
            grapevine.secret=${ORDERS_SECRET}
            grapevine.tls.mode=optional
            grapevine.zone=a
            grapevine.expected-members=3
            grapevine.retire-absent-members=true
            grapevine.storage.path=/var/lib/orders
            """;

    @TempDir
    Path project;

    /** An environment as Spring Boot prepares it from the files that there are. */
    private ConfigurableEnvironment environment(Map<String, Object> ofTheTest, String... profiles) throws IOException {
        Path main = file("target/classes/application.properties", PRODUCTION);
        StandardEnvironment environment = new StandardEnvironment();
        environment.setActiveProfiles(profiles);
        environment.getPropertySources().addFirst(new MapPropertySource("Inlined Test Properties", ofTheTest));
        environment
                .getPropertySources()
                .addLast(new MapPropertySource(
                        "files",
                        Map.of(
                                "spring.config.location",
                                "optional:" + main.getParent().toUri() + ",optional:file:" + project
                                        + "/target/test-classes/")));
        ConfigDataEnvironmentPostProcessor.applyTo(environment);
        TestSettings.apply(environment, profiles);
        return environment;
    }

    private Path file(String name, String content) throws IOException {
        Path file = project.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content);
    }

    private static String all(ConfigurableEnvironment environment) {
        return String.join(
                " ",
                environment.getProperty("grapevine.bind"),
                environment.getProperty("grapevine.advertise"),
                environment.getProperty("grapevine.cluster"),
                environment.getProperty("grapevine.seeds"));
    }

    @Test
    void whatIsMeantForProductionGivesWayAndTheRestHolds() throws IOException {
        ConfigurableEnvironment one = environment(Map.of());
        assertThat(all(one)).matches("127\\.0\\.0\\.1:0  test-\\d+-\\d+ ");
        assertThat(one.getProperty("grapevine.zone")).isEqualTo("a");
        assertThat(all(environment(Map.of()))).as("another context").isNotEqualTo(all(one));
    }

    @Test
    void whatTheTestSaysHolds() throws IOException {
        assertThat(all(environment(Map.of("grapevine.bind", "127.0.0.1:7999", "grapevine.cluster", "mine"))))
                .isEqualTo("127.0.0.1:7999  mine ");
    }

    @Test
    void whoNamesSeedsMeansTheApplicationsCluster() throws IOException {
        assertThat(all(environment(Map.of("grapevine.seeds", "127.0.0.1:7999"))))
                .isEqualTo("127.0.0.1:0  orders 127.0.0.1:7999");
    }

    @Test
    @Tag("real-time")
    void aTestNeedsNoSecretWhateverTheApplicationSays() throws IOException {
        for (Map<String, Object> ofTheTest : List.<Map<String, Object>>of(
                Map.of(), Map.of("grapevine.seeds", "local:"), Map.of("ORDERS_SECRET", "short"))) {
            ConfigurableEnvironment environment = environment(ofTheTest);
            new ApplicationContextRunner()
                    .withInitializer(context -> context.setEnvironment(environment))
                    .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
                    .withBean(GrapevineBuilderCustomizer.class, () -> builder -> builder.seeds("0.0.0.0:1"))
                    .run(context -> {
                        Grapevine node = context.getBean(Grapevine.class);
                        assertThat(node.currentTls()).isEmpty();
                        assertThat(node.self().address().host()).isEqualTo("127.0.0.1");
                    });
        }
    }

    @Test
    void aTestKeepsItsOwnSecretAndThatOfAClusterThatItJoins() throws IOException {
        assertThat(environment(Map.of("grapevine.secret", "mine")).getProperty("grapevine.secret"))
                .isEqualTo("mine");
        assertThat(environment(Map.of("grapevine.seeds", "127.0.0.1:7999", "ORDERS_SECRET", "theirs"))
                        .getProperty("grapevine.secret"))
                .isEqualTo("theirs");
    }

    @Test
    void aTestThatOpensItsPortIsNotTrusted() throws IOException {
        assertThat(environment(Map.of("grapevine.bind", "0.0.0.0:0")).getProperty("grapevine.trusted-network"))
                .isNull();
    }

    @Test
    void productionsVotersCountOnlyInATestThatSetsThemOrJoinsThem() throws IOException {
        assertThat(voters(Map.of())).containsExactly("", "false");
        assertThat(voters(Map.of("grapevine.expected-members", "2"))).containsExactly("2", "false");
        assertThat(voters(Map.of("grapevine.retire-absent-members", "true"))).containsExactly("", "true");
        assertThat(voters(Map.of("grapevine.seeds", "127.0.0.1:7999"))).containsExactly("3", "true");
    }

    private List<String> voters(Map<String, Object> ofTheTest) throws IOException {
        ConfigurableEnvironment environment = environment(ofTheTest);
        return List.of(
                environment.getRequiredProperty("grapevine.expected-members"),
                environment.getRequiredProperty("grapevine.retire-absent-members"));
    }

    @Test
    void theDirectoryOfProductionIsNotUsed() throws IOException {
        assertThat(environment(Map.of()).getProperty("grapevine.storage.path")).isEmpty();
    }

    @Test
    void aTestWithItsOwnDirectoryKeepsTheClusterNameThatTheFilesBear() throws IOException {
        ConfigurableEnvironment stored = environment(Map.of("grapevine.storage.path", "mine"));
        assertThat(stored.getProperty("grapevine.storage.path")).isEqualTo("mine");
        assertThat(all(stored)).isEqualTo("127.0.0.1:0  orders ");
        assertThat(all(environment(Map.of("grapevine.storage.path", "")))).contains(" test-");
    }

    @Test
    void filesOfTheTestsHold() throws IOException {
        file("target/test-classes/application.properties", "grapevine.cluster=mine");
        assertThat(all(environment(Map.of()))).isEqualTo("127.0.0.1:0  mine ");
    }

    @Test
    void soDoesAFileForAProfileOfTheTest() throws IOException {
        file("target/classes/application-local.properties", "grapevine.cluster=local");
        assertThat(all(environment(Map.of(), "local"))).isEqualTo("127.0.0.1:0  local ");
    }
}
