package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

import dev.grapevine.Grapevine;
import dev.grapevine.tls.Tls;
import dev.grapevine.tls.TlsStatus;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.actuate.env.EnvironmentEndpoint;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import tools.jackson.databind.json.JsonMapper;

/** The property {@code grapevine.secret}, over loopback. */
@ExtendWith(OutputCaptureExtension.class)
@NullMarked
@Tag("real-time")
class GrapevineSecretTest {

    private static final String A = "HUxLxTw1mJ0Rk2c8b7Zq0V9yq3u5nS4dE6fG1hI2jK8=";
    private static final String B = "p7Qe2Wm9Xc4Vb1Nz8Lk5Jh3Gf6Ds0Aq9Rt2Yu4Io7P0=";

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
            .withPropertyValues("grapevine.cluster=orders", "grapevine.bind=127.0.0.1:0");

    @ImportAutoConfiguration(GrapevineAutoConfiguration.class)
    static class App {}

    private ApplicationContextRunner withVariables(Map<String, Object> variables) {
        return runner.withInitializer(context -> context.getEnvironment()
                .getPropertySources()
                .addLast(new SystemEnvironmentPropertySource("test-systemEnvironment", variables)));
    }

    @Test
    void theVariableOfAnApplicationAndTheBuilderYieldTheSameCredentials(CapturedOutput output) {
        withVariables(Map.of("GRAPEVINE_SECRET", "\"" + A + ", " + B + "\"\n")).run(context -> {
            Grapevine application = context.getBean(Grapevine.class);
            try (Grapevine plain = Grapevine.builder("orders")
                    .bind("127.0.0.1:0")
                    .seeds(application.self().address().toString())
                    .secret(B, A)
                    .build()) {
                plain.start().then(plain.ready()).block(Duration.ofSeconds(30));

                assertThat(application.members()).hasSize(2);
                assertThat(application.currentTls().map(TlsStatus::mode)).contains(Tls.Mode.REQUIRED);
            }
        });
        assertThat(output).doesNotContain(A, B, "unknown property 'grapevine.secret");
    }

    @Test
    void theVariableAlsoCountsInAnImportedFileAndMayContainAnySymbol(CapturedOutput output) {
        runner.withPropertyValues("GRAPEVINE_SECRET=!${" + A)
                .run(context -> assertThat(context.getBean(Grapevine.class).currentTls())
                        .isPresent());
        runner.withPropertyValues("grapevine.secret=!${" + A)
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(output).doesNotContain("grapevinesecret", A.substring(0, 8));
    }

    @Test
    void anEmptySecretIsNoneAndOverridesTheVariable() {
        withVariables(Map.of("GRAPEVINE_SECRET", A))
                .withPropertyValues("grapevine.secret= ")
                .run(context -> assertThat(context.getBean(Grapevine.class).currentTls())
                        .isEmpty());
    }

    @Test
    void aSecretCanBeOptionalAndReplaceAnEmptiedBundle() {
        runner.withPropertyValues("grapevine.secret=" + A, "grapevine.tls.mode=optional", "grapevine.tls.bundle=")
                .run(context -> assertThat(context.getBean(Grapevine.class).currentTls())
                        .map(TlsStatus::mode)
                        .contains(Tls.Mode.OPTIONAL));
    }

    @Tag("ci")
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    seeds=orders-headless                                  | grapevine.trusted-network=true
                    seeds=orders-headless sessions.trusted-network=true    | Write 'grapevine.trusted-network'
                    secret=HUxLxTw1mJ0Rk2c8                                | at least 32
                    secret=@A,${NO_SUCH_VARIABLE}                          | unresolved placeholder
                    secret=@A tls.bundle=own                               | cannot be combined
                    secrets=@A trusted-network=true                        | Write 'grapevine.secret'
                    tls.secret=@A                                          | Write 'grapevine.secret'
                    secret=@A max-peers=many                               | grapevine.max-peers
                    """)
    void aFailedStartNamesItsCauseButNotTheSecret(String properties, String cause, CapturedOutput output) {
        String[] all = ("cluster=orders bind=127.0.0.1:0 " + properties.replace("@A", A))
                .replaceAll("(^| )", "$1--grapevine.")
                .split(" ", -1);
        SpringApplicationBuilder application = new SpringApplicationBuilder(App.class).web(WebApplicationType.NONE);

        assertThatRuntimeException().isThrownBy(() -> application.run(all).close());

        assertThat(output).contains("APPLICATION FAILED TO START", cause).doesNotContain(A.substring(0, 8), "\tat ");
    }

    @Test
    void anOwnNodeThatIgnoresTheSecretFailsTheStart() {
        runner.withPropertyValues("grapevine.secret=" + A)
                .withBean(
                        Grapevine.class,
                        () -> Grapevine.builder("orders").bind("127.0.0.1:0").build())
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("call secret(...) on its builder")
                        .rootCause()
                        .hasMessageNotContaining(A));
    }

    @Test
    void theEnvEndpointHidesTheSecretEvenIfItShowsAllValues() {
        withVariables(Map.of("ORDERS_KEY", A, "GRAPEVINE_SECRET", B))
                .withPropertyValues("grapevine.secret=${ORDERS_KEY}", "grapevine.zone=visible-zone")
                .withConfiguration(AutoConfigurations.of(GrapevineEndpointAutoConfiguration.class))
                .run(context -> {
                    EnvironmentEndpoint endpoint = new EnvironmentEndpoint(
                            context.getEnvironment(),
                            context.getBeansOfType(SanitizingFunction.class).values(),
                            Show.ALWAYS);

                    assertThat(JsonMapper.shared().writeValueAsString(endpoint.environment(null)))
                            .contains("visible-zone", "ORDERS_KEY")
                            .doesNotContain(A, B);
                    assertThat(context.getBean(GrapevineProperties.class).toString())
                            .doesNotContain(A);
                });
    }
}
