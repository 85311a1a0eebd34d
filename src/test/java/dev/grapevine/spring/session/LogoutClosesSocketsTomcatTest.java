package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.socket.config.annotation.EnableWebSocketMessageBroker;
import org.springframework.web.socket.config.annotation.StompEndpointRegistry;
import org.springframework.web.socket.config.annotation.WebSocketMessageBrokerConfigurer;

@NullMarked
class LogoutClosesSocketsTomcatTest {

    private static final int POLICY_VIOLATION = 1008;

    @Configuration(proxyBeanMethods = false)
    @EnableWebSocketMessageBroker
    static class Chat implements WebSocketMessageBrokerConfigurer {
        @Override
        public void registerStompEndpoints(StompEndpointRegistry registry) {
            registry.addEndpoint("/chat");
            registry.addEndpoint("/sockjs").withSockJS();
        }
    }

    private static ConfigurableApplicationContext start(String seeds) {
        return new SpringApplicationBuilder(LoginApplication.class, Chat.class)
                .web(WebApplicationType.SERVLET)
                .properties(
                        "grapevine.sessions.enabled=true",
                        "grapevine.stomp.enabled=true",
                        "grapevine.cluster=sockets",
                        "grapevine.bind=127.0.0.1:0",
                        "grapevine.seeds=" + seeds,
                        "spring.main.lazy-initialization=" + !seeds.isEmpty(),
                        "server.address=127.0.0.1",
                        "server.port=0")
                .run();
    }

    private static int port(ConfigurableApplicationContext instance) {
        return instance.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    }

    @Test
    void aLogoutClosesThatSessionsSocketsOnEveryInstanceAndNoOthers() {
        try (ConfigurableApplicationContext a = start("");
                ConfigurableApplicationContext b =
                        start(a.getBean(Grapevine.class).self().address().toString())) {
            RoundRobinBrowser laptop = new RoundRobinBrowser(List.of(port(a)));
            RoundRobinBrowser phone = new RoundRobinBrowser(List.of(port(a)));
            laptop.login();
            phone.login();
            CompletableFuture<Integer> other = phone.connect(port(b), "/chat");
            List<CompletableFuture<Integer>> own = List.of(
                    laptop.connect(port(a), "/chat"),
                    laptop.connect(port(b), "/chat"),
                    laptop.connect(port(b), "/sockjs/0/tab/websocket"));
            phone.submit("/cart/apple", "");

            laptop.submit("/logout", "");

            own.forEach(
                    closed -> assertThat(closed).succeedsWithin(Await.PATIENCE).isEqualTo(POLICY_VIOLATION));
            assertThat(other).isNotDone();
        }
    }
}
