package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.InitialSyncs;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.InitialSync;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.web.reactive.server.WebTestClient;

/** An application that has Spring Boot but neither its actuator, nor Micrometer, nor Jackson. */
@ExtendWith(OutputCaptureExtension.class)
class NodeNoActuatorTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "org.springframework.boot.actuate.endpoint.annotation.Endpoint",
                "org.springframework.boot.health.contributor.Health",
                "io.r2dbc.spi.ConnectionFactory",
                "io.micrometer.core.instrument.MeterRegistry",
                "tools.jackson.databind.json.JsonMapper"
            })
    void theClassesAreReallyAbsent(String name) {
        assertThatExceptionOfType(ClassNotFoundException.class).isThrownBy(() -> Class.forName(name));
    }

    @Test
    void aDatabaseSeedNeedsOnlyJdbc() throws SQLException {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:plain;DB_CLOSE_DELAY=-1");
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("RUNSCRIPT FROM 'classpath:dev/grapevine/discovery/schema.sql'");
        }

        new ApplicationContextRunner()
                .withUserConfiguration(App.class)
                .withBean(DataSource.class, () -> database)
                .withPropertyValues(
                        "grapevine.cluster=plain",
                        "grapevine.bind=127.0.0.1:0",
                        "grapevine.seeds=database:",
                        "grapevine.maps.ready-grace-period=0s")
                .run(context -> context.getBean(Grapevine.class).ready().block(Await.PATIENCE));
    }

    @Test
    void theApplicationHasItsNodeAndNothingElseOfOurs() {
        Grapevine grapevine;
        try (ConfigurableApplicationContext context = new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .properties(Map.of("spring.application.name", "plain", "grapevine.bind", "127.0.0.1:0"))
                .run()) {
            grapevine = context.getBean(Grapevine.class);
            assertThat(grapevine.currentState()).isIn(JoinState.JOINING, JoinState.ALONE);
            assertThat(context.getBeanDefinitionNames())
                    .filteredOn(name -> name.startsWith("grapevine"))
                    .containsExactlyInAnyOrder(
                            "grapevine",
                            "grapevineBrowserStreams",
                            "grapevineCachesLifecycle",
                            "grapevineCachesReadiness",
                            "grapevineConnectionDetails",
                            "grapevineDeadJobLifecycle",
                            "grapevineStopLifecycle",
                            "grapevinePendingEvents",
                            "grapevinePendingEvictions",
                            "grapevineQueuePostProcessor",
                            "grapevineEventScheduler",
                            "grapevineEventTopic",
                            "grapevineHandlerLifecycle",
                            "grapevineLeases",
                            "grapevineScheduledTasks",
                            "grapevineSeedMigrations",
                            "grapevinePropertyInspector",
                            "grapevineUnquotingAdvisor",
                            "grapevineListenerFactory",
                            "grapevineMembershipLifecycle",
                            "grapevineReadiness",
                            "grapevineSharedCaches",
                            "grapevineScannedTypes",
                            "grapevineSharedEvents",
                            "grapevineSharedTypes",
                            "grapevineStreamsLifecycle",
                            "grapevineStreamsReadiness",
                            "grapevineStreamThreads",
                            "grapevineTracing",
                            "grapevineTransportLifecycle",
                            "grapevine-dev.grapevine.spring.GrapevineProperties",
                            "grapevine.streams-dev.grapevine.spring.web.GrapevineStreamsProperties",
                            "grapevine.tls-dev.grapevine.spring.GrapevineTlsProperties");
        }
        assertThat(grapevine.currentState()).isEqualTo(JoinState.STOPPED);
    }

    @Test
    void requestsAreGatedExceptForConventionalProbes() {
        new ReactiveWebApplicationContextRunner()
                .withUserConfiguration(App.class)
                .withBean(Grapevine.class, () -> {
                    FakeGrapevine node = new FakeGrapevine();
                    node.sync = InitialSyncs.of(InitialSync.Stage.SYNCING, List.of("carts"), 5, 9);
                    return node;
                })
                .run(context -> {
                    WebTestClient client =
                            WebTestClient.bindToApplicationContext(context).build();
                    client.get().uri("/carts").exchange().expectStatus().isEqualTo(503);
                    client.get().uri("/healthz").exchange().expectStatus().value(status -> assertThat(status)
                            .isNotEqualTo(503));
                });
    }

    @Test
    void aJobIsEnqueuedWithoutSpringsTransactionSupport() {
        try (ConfigurableApplicationContext context = new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .properties(Map.of("spring.application.name", "plain", "grapevine.bind", "127.0.0.1:0"))
                .run()) {
            var mails = context.getBean(Grapevine.class).queue("mails", Codecs.utf8());

            assertThat(mails.enqueue("ada").flatMap(mails::cancel).block(Duration.ofSeconds(20)))
                    .isTrue();
        }
    }

    @Test
    void whoMissesTheCodecsOfJsonIsToldThatJacksonIs(CapturedOutput output) {
        try (ConfigurableApplicationContext started = new SpringApplicationBuilder(NeedsJson.class)
                .web(WebApplicationType.NONE)
                .properties(Map.of("spring.application.name", "plain", "grapevine.bind", "127.0.0.1:0"))
                .run()) {
            throw new AssertionError("Started: " + started);
        } catch (RuntimeException expected) {
            assertThat(output).contains("Jackson 3 is not on the class path").contains("jackson-databind");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class App {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class NeedsJson {
        @Bean
        String needs(GrapevineJson json) {
            return json.toString();
        }
    }
}
