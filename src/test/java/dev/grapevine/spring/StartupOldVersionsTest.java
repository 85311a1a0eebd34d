package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.rsocket.RSocketTransport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;

/** Runs with the real jars of Spring Boot 3.5 and Netty 4.1. */
class StartupOldVersionsTest {

    private static final String OLD_BOOT =
            "Grapevine requires Spring Boot 4 and Netty 4.2, but found Spring Boot 3.5.7. Upgrade to Spring Boot 4";

    private static ConfigurableApplicationContext run(String... properties) {
        return new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .properties("grapevine.cluster=orders", "grapevine.bind=127.0.0.1:0")
                .properties(properties)
                .run();
    }

    @Test
    void anApplicationFailsWithTheRequiredAndFoundVersions() {
        assertThatIllegalStateException().isThrownBy(() -> run()).withMessageStartingWith(OLD_BOOT);
    }

    @Test
    void aSpringBootTestFailsWithTheSameMessage() {
        TestContext test = new TestContextManager(ApplicationTest.class).getTestContext();

        assertThatThrownBy(test::getApplicationContext).rootCause().hasMessageStartingWith(OLD_BOOT);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "grapevine.enabled=false",
                "grapevine.enabled=off",
                "spring.autoconfigure.exclude=dev.grapevine.spring.GrapevineAutoConfiguration"
            })
    void anApplicationWithoutANodeStarts(String property) {
        try (ConfigurableApplicationContext context = run(property)) {
            assertThat(context.getBeansOfType(Grapevine.class)).isEmpty();
        }
    }

    @Test
    void theBuilderFailsWithTheRequiredAndFoundNettyVersions() {
        assertThatIllegalStateException()
                .isThrownBy(Grapevine.builder("orders")::build)
                .withMessageStartingWith("Grapevine requires Netty 4.2, but found Netty 4.1.128.Final. ")
                .withMessageContaining("netty-bom")
                .withMessageContaining("netty.version")
                .withNoCause();
    }

    @Test
    void aTransportCreatedDirectlyFailsToo() {
        assertThatIllegalStateException()
                .isThrownBy(() -> RSocketTransport.create(LinkLimits.defaults(), "orders"))
                .withMessageStartingWith("Grapevine requires Netty 4.2");
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class App {}

    @SpringBootTest(classes = App.class)
    static class ApplicationTest {}
}
