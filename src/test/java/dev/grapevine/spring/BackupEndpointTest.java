package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.storage.log.DirectoryReport;
import java.io.File;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.reactive.function.client.WebClient;

@Tag("ci")
@Tag("real-time")
class BackupEndpointTest {

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {}

    @TempDir
    Path root;

    @Test
    void aPostWritesABackupBelowTheConfiguredPathWhateverTheRequestNames() {
        Path backups = root.resolve("backups");
        try (ConfigurableApplicationContext context = run("grapevine.backup.path=" + backups)) {
            Grapevine grapevine = context.getBean(Grapevine.class);
            grapevine
                    .ready()
                    .then(grapevine.map("carts", Codecs.utf8()).put("ada", "tea"))
                    .block(RealNodeTest.SOON);

            String response = post(context);

            assertThat(root.toFile().list()).containsExactly("backups");
            File[] written = backups.toFile().listFiles();
            assertThat(written).hasSize(1);
            assertThat(response).startsWith("200 {\"directory\":").contains(written[0].getName());
            assertThat(DirectoryReport.read(written[0].toPath()).stores())
                    .extracting(StoredState::store)
                    .contains("carts");
        }
    }

    @Test
    void exposingAllEndpointsDoesNotEnableBackups() {
        try (ConfigurableApplicationContext context = run()) {
            assertThat(post(context)).startsWith("404");
        }
    }

    @Test
    void anEmptyPathIsRefused() {
        assertThatThrownBy(() -> run("grapevine.backup.path=")).hasStackTraceContaining("grapevine.backup.path");
    }

    private static ConfigurableApplicationContext run(String... properties) {
        return new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.REACTIVE)
                .properties(
                        "spring.application.name=shop",
                        "grapevine.bind=127.0.0.1:0",
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "management.endpoints.web.exposure.include=*")
                .properties(properties)
                .run();
    }

    private String post(ConfigurableApplicationContext context) {
        return WebClient.create("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port"))
                .post()
                .uri("/actuator/grapevinebackup")
                .bodyValue(Map.of("directory", root.resolve("chosen").toString()))
                .exchangeToMono(response -> response.bodyToMono(String.class)
                        .defaultIfEmpty("")
                        .map(body -> response.statusCode().value() + " " + body))
                .block(RealNodeTest.SOON);
    }
}
