package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineBuilderCustomizer;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.session.autoconfigure.SessionAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.session.ReactiveMapSessionRepository;
import org.springframework.session.ReactiveSessionRepository;
import org.springframework.session.Session;
import org.springframework.web.server.session.WebSessionManager;

@NullMarked
@Tag("real-time")
class SessionAutoConfigurationTest {

    private static final String ACCESS = "management.endpoint.sessions.access";

    private final ReactiveWebApplicationContextRunner unset = new ReactiveWebApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    GrapevineAutoConfiguration.class,
                    GrapevineSessionAutoConfiguration.class,
                    SessionAutoConfiguration.class,
                    SslAutoConfiguration.class))
            .withBean(ServerProperties.class)
            .withPropertyValues("grapevine.cluster=sessions", "grapevine.bind=127.0.0.1:0");
    private final ReactiveWebApplicationContextRunner enabled =
            unset.withPropertyValues("grapevine.sessions.enabled=true");

    /** Peers beyond loopback are expected, but the test listens on loopback only. */
    private final ReactiveWebApplicationContextRunner exposed =
            enabled.withPropertyValues("grapevine.advertise=192.0.2.1:7946");

    static class JsonAttributes {
        @Bean
        Codec<Object> grapevineSessionCodec() {
            return JsonCodec.of(Object.class);
        }
    }

    private record Point(int x) {}

    private static Object storeAndLoad(ApplicationContext context, Object value) {
        context.getBean(Grapevine.class).ready().block();
        ReactiveRepository repository = context.getBean(ReactiveRepository.class);
        Session session = repository.createSession().block();
        session.setAttribute("value", value);
        return repository
                .save(session)
                .then(repository.findById(session.getId()))
                .block()
                .getRequiredAttribute("value");
    }

    @Test
    void withoutThePropertyTheApplicationKeepsItsOwnSessions() {
        unset.withBean(
                        ReactiveMapSessionRepository.class,
                        () -> new ReactiveMapSessionRepository(new ConcurrentHashMap<>()))
                .run(context -> assertThat(context)
                        .hasSingleBean(ReactiveSessionRepository.class)
                        .doesNotHaveBean(WebSessionManager.class)
                        .doesNotHaveBean(SessionStore.class));
        enabled.withPropertyValues("grapevine.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean(ReactiveSessionRepository.class));
    }

    @Test
    void sessionsWorkAgainAfterARestartOfTheContext() {
        enabled.withPropertyValues("grapevine.sessions.enabled=on", "grapevine.state.budget=3MB")
                .run(context -> {
                    assertThat(storeAndLoad(context, "first")).isEqualTo("first");
                    long bytes = context.getBean(SessionStore.class).bytes();
                    context.stop();
                    context.start();

                    assertThat(storeAndLoad(context, "again")).isEqualTo("again");
                    assertThat(context.getBean(SessionStore.class).bytes()).isEqualTo(bytes);
                    assertThat(context.getBean(SessionStore.class).maxBytes()).isEqualTo(1 << 20);
                });
    }

    @Test
    void oneInstanceOnADevelopersMachineNeedsNeitherTlsNorProductionsInstances() {
        enabled.withPropertyValues(
                        "grapevine.cluster=" + LoopbackCluster.newName(),
                        "grapevine.bind=0.0.0.0:7946", // which this seed ignores
                        "grapevine.seeds=local:",
                        "grapevine.expected-members=3",
                        "grapevine.maps.ready-grace-period=0s")
                .run(context -> assertThat(storeAndLoad(context, "value")).isEqualTo("value"));
    }

    @Test
    void aCodecBeanReplacesJavaSerialization() {
        enabled.withUserConfiguration(JsonAttributes.class)
                .run(context -> assertThat(storeAndLoad(context, new Point(1))).isEqualTo(Map.of("x", 1)));
    }

    @Test
    void aNodeThatOtherHostsCanJoinWithoutTlsFailsTheStartUnlessTheNetworkIsTrusted() {
        exposed.run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContainingAll("needs a secret", "grapevine.trusted-network"));
        exposed.withPropertyValues("grapevine.trusted-network=true")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aWildcardBindCountsAsBeyondLoopbackWhateverIsAdvertised() {
        // The customizer keeps the test's socket on loopback.
        ReactiveWebApplicationContextRunner optional = enabled.withPropertyValues(
                        "grapevine.bind=0.0.0.0:0", "grapevine.secret=" + "s".repeat(32), "grapevine.tls.mode=optional")
                .withBean(GrapevineBuilderCustomizer.class, () -> builder -> builder.bind("127.0.0.1:0"));
        optional.run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining("without TLS"));
        optional.withPropertyValues("grapevine.trusted-network=true")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @ParameterizedTest
    @ValueSource(strings = {"required", "optional"})
    void onlyRequiredTlsProtectsSessions(String mode) {
        X509Bundle root = Certificates.authority("root");
        X509Bundle own = Certificates.signed(root, "sessions");
        exposed.withPropertyValues(
                        "spring.ssl.bundle.pem.own.keystore.certificate=" + own.getCertificatePEM(),
                        "spring.ssl.bundle.pem.own.keystore.private-key=" + own.getPrivateKeyPEM(),
                        "spring.ssl.bundle.pem.own.truststore.certificate=" + root.getCertificatePEM(),
                        "grapevine.tls.bundle=own",
                        "grapevine.tls.mode=" + mode)
                .run(context -> {
                    if (mode.equals("required")) {
                        assertThat(context).hasNotFailed();
                    } else {
                        assertThat(context).getFailure().rootCause().hasMessageContaining("without TLS");
                    }
                });
    }

    @Test
    void aMissingDependencyAndMistakenValuesAreNamed() {
        enabled.withClassLoader(
                        new FilteredClassLoader("org.springframework.boot.session.autoconfigure.SessionTimeout"))
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("needs the dependency org.springframework.boot:spring-boot-session"));
        enabled.withPropertyValues("grapevine.sessions.allowed-classes=maxdepth=x")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("allowed-classes must list patterns"));
        enabled.withPropertyValues("grapevine.sessions.max-size=256")
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining("as in 256MB"));
    }

    @Test
    void theActuatorsSessionsEndpointIsClosedOnlyWithSharedSessionsAndUnlessConfigured() {
        MockEnvironment on = new MockEnvironment().withProperty("grapevine.sessions.enabled", "true");
        MockEnvironment off = new MockEnvironment();
        new SessionsEndpointDefault().postProcessEnvironment(on, new SpringApplication());
        new SessionsEndpointDefault().postProcessEnvironment(off, new SpringApplication());

        assertThat(off.getProperty(ACCESS)).isNull();
        assertThat(on.getProperty(ACCESS)).isEqualTo("none");
        assertThat(on.withProperty(ACCESS, "read-only").getProperty(ACCESS)).isEqualTo("read-only");
    }

    @Test
    void aDisabledNodeLeavesTheActuatorsSessionsEndpointAlone() {
        MockEnvironment environment = new MockEnvironment()
                .withProperty("grapevine.sessions.enabled", "true")
                .withProperty("grapevine.enabled", "false");
        new SessionsEndpointDefault().postProcessEnvironment(environment, new SpringApplication());

        assertThat(environment.getProperty(ACCESS)).isNull();
    }
}
