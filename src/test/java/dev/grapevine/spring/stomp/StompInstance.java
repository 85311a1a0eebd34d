package dev.grapevine.spring.stomp;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import io.micrometer.core.instrument.MeterRegistry;
import java.security.Principal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.messaging.handler.annotation.MessageMapping;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.messaging.simp.SimpMessagingTemplate;
import org.springframework.messaging.simp.annotation.SendToUser;
import org.springframework.messaging.simp.broker.SimpleBrokerMessageHandler;
import org.springframework.messaging.simp.config.MessageBrokerRegistry;
import org.springframework.messaging.simp.user.SimpUserRegistry;
import org.springframework.stereotype.Controller;
import org.springframework.util.AntPathMatcher;
import org.springframework.web.socket.WebSocketHandler;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.config.annotation.EnableWebSocketMessageBroker;
import org.springframework.web.socket.config.annotation.StompEndpointRegistry;
import org.springframework.web.socket.config.annotation.WebSocketMessageBrokerConfigurer;
import org.springframework.web.socket.config.annotation.WebSocketTransportRegistration;
import org.springframework.web.socket.handler.WebSocketHandlerDecorator;
import org.springframework.web.socket.server.support.DefaultHandshakeHandler;

/** An instance, on Tomcat, of a chat application that knows nothing of Grapevine. */
@NullMarked
record StompInstance(ConfigurableApplicationContext context) implements AutoCloseable {

    /** Starts an instance that joins the seed, or forms a cluster. */
    static StompInstance start(@Nullable StompInstance seed, List<Class<?>> extras, String... properties) {
        return new StompInstance(new SpringApplicationBuilder(Chat.class)
                .sources(extras.toArray(Class<?>[]::new))
                .web(WebApplicationType.SERVLET)
                .registerShutdownHook(false)
                .properties(
                        "spring.main.banner-mode=off",
                        "server.port=0",
                        "server.address=127.0.0.1",
                        "grapevine.cluster=chat",
                        "grapevine.bind=127.0.0.1:0",
                        "grapevine.seeds="
                                + (seed == null ? "" : seed.node().self().address()),
                        "grapevine.stomp.enabled=true")
                .properties(properties)
                .run());
    }

    Grapevine node() {
        return context.getBean(Grapevine.class);
    }

    SimpMessagingTemplate template() {
        return context.getBean(SimpMessagingTemplate.class);
    }

    SimpUserRegistry users() {
        return context.getBean(SimpUserRegistry.class);
    }

    SimpleBrokerMessageHandler broker() {
        return context.getBean("simpleBrokerMessageHandler", SimpleBrokerMessageHandler.class);
    }

    int port() {
        return Objects.requireNonNull(((WebServerApplicationContext) context).getWebServer())
                .getPort();
    }

    long count(String outcome) {
        return (long) context.getBean(MeterRegistry.class)
                .get("grapevine.stomp")
                .tag("outcome", outcome)
                .functionCounter()
                .count();
    }

    void awaitSessions(String user, int count) {
        Await.until(user + " has " + count + " sessions", () -> {
            var found = users().getUser(user);
            return (found == null ? 0 : found.getSessions().size()) == count;
        });
    }

    @Override
    public void close() {
        context.close();
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableWebSocketMessageBroker
    @Import(Replies.class)
    static class Chat implements WebSocketMessageBrokerConfigurer {

        /** The ids of the sessions that have opened. Tests disturb the events that would tell them. */
        final Queue<String> newSessions = new ConcurrentLinkedQueue<>();

        private final boolean isCustom;

        Chat(Environment environment) {
            isCustom = environment.containsProperty("chat.custom");
        }

        @Override
        public void registerStompEndpoints(StompEndpointRegistry registry) {
            registry.setPreserveReceiveOrder(isCustom);
            registry.addEndpoint("/chat").setHandshakeHandler(new DefaultHandshakeHandler() {
                @Override
                protected @Nullable Principal determineUser(
                        ServerHttpRequest request, WebSocketHandler handler, Map<String, Object> attributes) {
                    String name = request.getHeaders().getFirst("user");
                    return name == null ? null : () -> name;
                }
            });
        }

        /** Spring disconnects a client that falls 512 KiB behind, as it may in a burst on a busy machine. */
        @Override
        public void configureWebSocketTransport(WebSocketTransportRegistration transport) {
            transport.setSendBufferSizeLimit(16 << 20).setSendTimeLimit((int) Await.PATIENCE.toMillis());
            transport.addDecoratorFactory(handler -> new WebSocketHandlerDecorator(handler) {
                @Override
                public void afterConnectionEstablished(WebSocketSession session) throws Exception {
                    newSessions.add(session.getId());
                    super.afterConnectionEstablished(session);
                }
            });
        }

        @Override
        public void configureMessageBroker(MessageBrokerRegistry registry) {
            registry.setApplicationDestinationPrefixes("/app").setPreservePublishOrder(true);
            if (isCustom) {
                registry.setUserDestinationPrefix("/private").setPathMatcher(new AntPathMatcher("."));
                registry.enableSimpleBroker("topic.", "queue.");
            } else {
                registry.enableSimpleBroker("/topic", "/queue").setSelectorHeaderName("selector");
            }
        }
    }

    @Controller
    static class Replies {

        @MessageMapping("all")
        @SendTo("/topic/room")
        String toAll(String text) {
            return text;
        }

        @MessageMapping("user")
        @SendToUser("/queue/replies")
        String toUser(String text) {
            return text;
        }

        @MessageMapping("session")
        @SendToUser(destinations = "/queue/replies", broadcast = false)
        String toSession(String text) {
            return text;
        }
    }
}
