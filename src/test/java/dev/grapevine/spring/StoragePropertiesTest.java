package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.storage.SyncPolicy;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.StandardEnvironment;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Applications that store their state in real directories, configured by environment variables. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
@Tag("real-time")
class StoragePropertiesTest {

    private static final String PATH = "GRAPEVINE_STORAGE_PATH=";
    private static final String SYNC = "GRAPEVINE_STORAGE_SYNC=";

    @TempDir
    Path directory;

    @Test
    void theStateSurvivesTheApplication() {
        try (ConfigurableApplicationContext first = run(PATH + directory)) {
            assertThat(storage(first).sync()).isEqualTo(SyncPolicy.CONFIRMED);
            flags(first).put("beta", "on").block(RealNodeTest.SOON);
        }
        try (ConfigurableApplicationContext second = run(PATH + '"' + directory + "\" ")) {
            assertThat(flags(second).snapshot()).isEqualTo(Map.of("beta", "on"));
        }
    }

    @Test
    void aContextThatStartsAgainReopensItsDirectory() {
        try (ConfigurableApplicationContext context = run(PATH + directory)) {
            ReplicatedMap<String, String> flags = flags(context);
            flags.put("beta", "on").block(RealNodeTest.SOON);

            context.stop();
            context.start();

            assertThat(flags.get("beta")).isEqualTo("on");
            assertThat(storage(context).failure()).isNull();
        }
    }

    @Test
    void anInstanceThatJoinsStoresTheStateOfThoseWithoutStorage() {
        try (ConfigurableApplicationContext old = run()) {
            flags(old).put("beta", "on").block(RealNodeTest.SOON);
            run(
                            PATH + directory,
                            "GRAPEVINE_SEEDS="
                                    + old.getBean(Grapevine.class).self().address())
                    .close();
        }
        try (ConfigurableApplicationContext alone = run(PATH + directory)) {
            assertThat(flags(alone).get("beta")).isEqualTo("on");
        }
    }

    @Test
    void aRelativePathStartsAtTheWorkingDirectory() {
        Path working = Path.of("").toAbsolutePath();
        assumeTrue(working.getRoot().equals(directory.getRoot()), "No relative path leads to another drive");
        Path relative = working.relativize(directory);
        try (ConfigurableApplicationContext context = run(PATH + relative)) {
            assertThat(Path.of(storage(context).location()).normalize()).isEqualTo(directory);
            assertThat(directory.resolve("grapevine.lock")).exists();
        }
    }

    @Test
    void anEmptyPathTurnsOffTheStorageOfAFile() throws IOException {
        try (ConfigurableApplicationContext context = run(yaml("always"), PATH)) {
            assertThat(context.getBean(Grapevine.class).currentStorage()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "every-second, EVERY_SECOND",
        "EVERY_SECOND, EVERY_SECOND",
        "everysec, EVERY_SECOND",
        "'', CONFIRMED",
        "confirmed, CONFIRMED",
        "Always, ALWAYS",
        "never, NEVER",
        "no, NEVER",
        "\"no\", NEVER"
    })
    void aPolicyHasSeveralSpellings(String written, SyncPolicy meant) throws IOException {
        try (ConfigurableApplicationContext context = run(yaml(written))) {
            assertThat(storage(context).sync()).isEqualTo(meant);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            GRAPEVINE_STORAGE_SYNC=always           | Set 'grapevine.storage.path'
            GRAPEVINE_STORAGE_SYNC=sometimes        | confirmed, every-second, always or never
            GRAPEVINE_STORAGE_PATH=${NO_SUCH}/state | The placeholder could not be resolved
            GRAPEVINE_STORAGE_PATH=~/state          | ${user.home}/data
            GRAPEVINE_STORAGE_PATH=file:state       | It must be a file system path
            GRAPEVINE_STORAGE_DIR=state             | Write 'grapevine.storage.path=state'
            GRAPEVINE_STORAGE_DIRECTORY=state       | Write 'grapevine.storage.path=state'
            """)
    void aMistakeFailsTheStartWithItsRemedy(String variable, String remedy, CapturedOutput output) {
        assertThat(failure(output, variable)).contains(remedy);
    }

    @Test
    void aDirectoryInUseIsNamedAndThePortIsNotBlamed(CapturedOutput output) {
        try (ConfigurableApplicationContext owner = run(PATH + directory)) {
            assertThat(failure(output, PATH + directory))
                    .contains(directory.resolve("grapevine.lock").toString(), "'grapevine.storage.path'")
                    .doesNotContain("grapevine.bind");
            assertThat(storage(owner).failure()).isNull();
        }
    }

    @Test
    void aStartThatFailsAtThePortReleasesTheDirectory(CapturedOutput output) throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(failure(output, PATH + directory, "GRAPEVINE_BIND=127.0.0.1:" + taken.getLocalPort()))
                    .contains("'grapevine.bind'");
        }
        try (ConfigurableApplicationContext next = run(PATH + directory)) {
            assertThat(storage(next).failure()).isNull();
        }
    }

    @Test
    void theActuatorShowsTheStorage() {
        try (ConfigurableApplicationContext context = run(FullApp.class, PATH + directory, SYNC + "always")) {
            flags(context).put("beta", "on").block(RealNodeTest.SOON);

            JsonNode shown = JsonMapper.shared()
                    .valueToTree(new GrapevineEndpoint(context.getBean(Grapevine.class)).view())
                    .get("storage");
            assertThat(shown.get("location").asString()).isEqualTo(directory.toString());
            assertThat(shown.get("sync").asString()).isEqualTo("ALWAYS");
            MeterRegistry meters = context.getBean(MeterRegistry.class);
            assertThat(meters.get("grapevine.storage.syncs").timer().count()).isPositive();
            assertThat(meters.get("grapevine.storage.disk.bytes").gauge().value())
                    .isPositive();
        }
    }

    private String yaml(String sync) throws IOException {
        Path file = Files.writeString(
                directory.resolve("application.yaml"),
                "grapevine.storage:\n  path: " + directory.resolve("state") + "\n  sync: " + sync);
        return "SPRING_CONFIG_LOCATION=" + file.toUri();
    }

    private static String failure(CapturedOutput output, String... variables) {
        assertThatException().isThrownBy(() -> run(variables).close());
        assertThat(output).contains("APPLICATION FAILED TO START");
        return output.getAll().substring(output.getAll().indexOf("APPLICATION FAILED TO START"));
    }

    private static StorageStatus storage(ConfigurableApplicationContext context) {
        return context.getBean(Grapevine.class).currentStorage().orElseThrow();
    }

    private static ReplicatedMap<String, String> flags(ConfigurableApplicationContext context) {
        return context.getBean(Grapevine.class).map("flags", Codecs.utf8());
    }

    private static ConfigurableApplicationContext run(String... variables) {
        return run(App.class, variables);
    }

    private static ConfigurableApplicationContext run(Class<?> application, String... variables) {
        StandardEnvironment environment = new StandardEnvironment();
        TestPropertyValues.of(variables).applyTo(environment, TestPropertyValues.Type.SYSTEM_ENVIRONMENT);
        return new SpringApplicationBuilder(application)
                .web(WebApplicationType.NONE)
                .properties(Map.of("grapevine.cluster", "orders", "grapevine.bind", "127.0.0.1:0"))
                .environment(environment)
                .run();
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(GrapevineAutoConfiguration.class)
    static class App {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class FullApp {}
}
