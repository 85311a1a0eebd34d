package dev.grapevine.spring.stomp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.LogLines;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.assertj.AssertableWebApplicationContext;
import org.springframework.boot.test.context.runner.ContextConsumer;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.SimpMessagingTemplate;
import org.springframework.messaging.simp.config.MessageBrokerRegistry;
import org.springframework.messaging.simp.user.SimpUserRegistry;
import org.springframework.messaging.simp.user.UserDestinationResolver;
import org.springframework.messaging.simp.user.UserDestinationResult;
import org.springframework.messaging.support.AbstractSubscribableChannel;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.web.socket.config.annotation.EnableWebSocketMessageBroker;
import org.springframework.web.socket.config.annotation.StompEndpointRegistry;
import org.springframework.web.socket.config.annotation.WebSocketMessageBrokerConfigurer;
import org.springframework.web.socket.messaging.DefaultSimpUserRegistry;

/** When the adapter applies. Spring's WebSocket configuration needs Tomcat's class path, but no server runs. */
@NullMarked
class StompConfigurationTomcatTest {

    private final WebApplicationContextRunner runner = new WebApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(GrapevineAutoConfiguration.class, GrapevineStompAutoConfiguration.class))
            .withPropertyValues("grapevine.cluster=chat", "grapevine.bind=127.0.0.1:0");
    private final WebApplicationContextRunner enabled = runner.withPropertyValues("grapevine.stomp.enabled=true");

    private static List<String> warnings(
            WebApplicationContextRunner runner, ContextConsumer<AssertableWebApplicationContext> check) {
        return LogLines.of(StompCounts.class.getName(), () -> runner.run(check));
    }

    private static int handlers(AssertableWebApplicationContext context) {
        return context.getBean("brokerChannel", AbstractSubscribableChannel.class)
                .getSubscribers()
                .size();
    }

    @ParameterizedTest
    @CsvSource({
        "enabled=true,3",
        "enabled=ON,3",
        "enabled=yes,3",
        "enabled=1,3",
        "enabled=off,2",
        "enabled=,2",
        "local-prefixes=/a,2"
    })
    void onlyThePropertyAddsAHandlerAndARegistry(String property, int handlers) {
        runner.withUserConfiguration(Broker.class)
                .withPropertyValues("grapevine.stomp." + property)
                .run(context -> {
                    assertThat(handlers(context)).isEqualTo(handlers);
                    assertThat(context.getBeansOfType(SimpUserRegistry.class)).hasSize(handlers - 1);
                });
    }

    @Test
    void aMisspeltValueFailsTheStart() {
        runner.withPropertyValues("grapevine.stomp.enabled=ture")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("grapevine.stomp.enabled"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/topic/clock/**", "topic/clock"})
    void aLocalPrefixThatCanMatchNothingFailsTheStart(String prefix) {
        enabled.withUserConfiguration(Broker.class)
                .withPropertyValues("grapevine.stomp.local-prefixes=" + prefix, "relay=none")
                .run(context ->
                        assertThat(context).getFailure().rootCause().hasMessageContainingAll("local-prefixes", prefix));
    }

    @Test
    void anApplicationWithoutABrokerIsWarned() {
        assertThat(warnings(enabled, context -> assertThat(context).hasNotFailed()))
                .containsExactly("grapevine.stomp.enabled has no effect without a simple STOMP broker.");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "broadcasting"})
    void theAdapterBacksOffBesideARelay(String relay) {
        SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
        headers.setSessionId("remote");
        headers.setDestination("/user/remote/queue/replies");

        List<String> warnings =
                warnings(enabled.withUserConfiguration(Broker.class).withPropertyValues("relay=" + relay), context -> {
                    assertThat(handlers(context))
                            .as("Spring's user handler; the relay is not started")
                            .isEqualTo(1);
                    assertThat(context.getBean(UserDestinationResolver.class)
                                    .resolveDestination(MessageBuilder.createMessage("", headers.getMessageHeaders())))
                            .extracting(UserDestinationResult::getTargetDestinations)
                            .isEqualTo(Set.of("/queue/replies-userremote"));
                });

        assertThat(warnings).containsExactly("grapevine.stomp.enabled has no effect beside a broker relay.");
    }

    @Test
    void aMockedNodeLeavesTheBrokerLocal() {
        Grapevine mock = (Grapevine) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Grapevine.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "hashCode" -> 1;
                    case "equals" -> arguments[0] instanceof Grapevine;
                    default -> null;
                });

        assertThat(warnings(
                        enabled.withUserConfiguration(Broker.class).withBean(Grapevine.class, () -> mock), context -> {
                            context.getBean(SimpMessagingTemplate.class).convertAndSend("/topic/room", "hello");
                            assertThat(handlers(context)).isEqualTo(2);
                            assertThat(context.getBean(SimpUserRegistry.class)).isInstanceOf(ClusterUserRegistry.class);
                        }))
                .isEmpty();
    }

    @Test
    void theApplicationsPrimaryRegistryWinsAndCanWrapTheClusters() {
        enabled.withUserConfiguration(Broker.class, Wrapping.class).run(context -> {
            assertThat(context.getBean(SimpUserRegistry.class)).isSameAs(context.getBean("wrapper"));
            assertThat(context.getBean(Wrapping.class).wrapped).isSameAs(context.getBean("grapevineUserRegistry"));
        });
    }

    @Test
    void aRegistryThatIsNotPrimaryLeavesTheClustersInPlace() {
        enabled.withUserConfiguration(Broker.class)
                .withBean("other", SimpUserRegistry.class, DefaultSimpUserRegistry::new)
                .run(context ->
                        assertThat(context.getBean(SimpUserRegistry.class)).isInstanceOf(ClusterUserRegistry.class));
    }

    @Configuration(proxyBeanMethods = false)
    static class Wrapping {
        @Nullable SimpUserRegistry wrapped;

        @Bean
        @Primary
        SimpUserRegistry wrapper(SimpUserRegistry delegate) {
            wrapped = delegate;
            return new DefaultSimpUserRegistry();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableWebSocketMessageBroker
    static class Broker implements WebSocketMessageBrokerConfigurer {

        private final String relay;

        Broker(Environment environment) {
            relay = environment.getProperty("relay", "");
        }

        @Override
        public void registerStompEndpoints(StompEndpointRegistry registry) {
            registry.addEndpoint("/chat");
        }

        @Override
        public void configureMessageBroker(MessageBrokerRegistry registry) {
            if (relay.equals("none")) {
                registry.enableSimpleBroker("/topic");
            } else if (relay.equals("plain")) {
                registry.enableStompBrokerRelay("/topic").setAutoStartup(false);
            } else if (relay.equals("broadcasting")) {
                registry.enableStompBrokerRelay("/topic")
                        .setAutoStartup(false)
                        .setUserRegistryBroadcast("/topic/users");
            }
        }
    }
}
