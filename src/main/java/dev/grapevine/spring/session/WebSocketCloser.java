package dev.grapevine.spring.session;

import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.http.server.ServerHttpResponse;
import org.springframework.http.server.ServletServerHttpRequest;
import org.springframework.web.socket.CloseStatus;
import org.springframework.web.socket.WebSocketHandler;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.config.annotation.WebSocketMessageBrokerConfigurer;
import org.springframework.web.socket.config.annotation.WebSocketTransportRegistration;
import org.springframework.web.socket.handler.WebSocketHandlerDecorator;
import org.springframework.web.socket.server.HandshakeInterceptor;
import org.springframework.web.socket.server.support.WebSocketHandlerMapping;
import org.springframework.web.socket.server.support.WebSocketHttpRequestHandler;
import org.springframework.web.socket.sockjs.support.SockJsHttpRequestHandler;
import org.springframework.web.socket.sockjs.transport.TransportHandlingSockJsService;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** Closes a user's STOMP connections when the HTTP session ends, as a servlet container does for its own sessions. */
record WebSocketCloser(SessionStore store, BeanFactory beans, Scheduler threads)
        implements SmartInitializingSingleton, HandshakeInterceptor, WebSocketMessageBrokerConfigurer {

    private static final Logger LOG = LoggerFactory.getLogger(WebSocketCloser.class);

    private static final String ENDPOINTS = "stompWebSocketHandlerMapping";

    /** Holds the end of the HTTP session until the socket opens, and then the subscription to it. */
    private static final String ATTRIBUTE = WebSocketCloser.class.getName();

    /** Spring has no way to add an interceptor to endpoints that the application registers. */
    @Override
    public void afterSingletonsInstantiated() {
        if (beans.containsBean(ENDPOINTS) && beans.getBean(ENDPOINTS) instanceof WebSocketHandlerMapping mapping) {
            for (Object endpoint : mapping.getUrlMap().values()) {
                if (endpoint instanceof WebSocketHttpRequestHandler plain) {
                    plain.getHandshakeInterceptors().add(this);
                } else if (endpoint instanceof SockJsHttpRequestHandler handler
                        && handler.getSockJsService() instanceof TransportHandlingSockJsService sockJs) {
                    sockJs.getHandshakeInterceptors().add(this);
                }
            }
        }
    }

    @Override
    public boolean beforeHandshake(
            ServerHttpRequest request,
            ServerHttpResponse response,
            WebSocketHandler handler,
            Map<String, Object> attributes) {
        if (request.getPrincipal() != null && request instanceof ServletServerHttpRequest servlet) {
            HttpSession session = servlet.getServletRequest().getSession(false);
            if (session != null) {
                attributes.put(ATTRIBUTE, store.whenEnded(session::getAttribute));
            }
        }
        return true;
    }

    @Override
    public void afterHandshake(
            ServerHttpRequest request,
            ServerHttpResponse response,
            WebSocketHandler handler,
            @Nullable Exception failure) {}

    @Override
    public void configureWebSocketTransport(WebSocketTransportRegistration transport) {
        transport.addDecoratorFactory(handler -> new WebSocketHandlerDecorator(handler) {
            @Override
            public void afterConnectionEstablished(WebSocketSession socket) throws Exception {
                super.afterConnectionEstablished(socket);
                if (socket.getAttributes().get(ATTRIBUTE) instanceof Mono<?> ended) {
                    // Closing can block on a client that does not read.
                    socket.getAttributes()
                            .put(ATTRIBUTE, ended.publishOn(threads).subscribe(null, null, () -> close(socket)));
                }
            }

            @Override
            public void afterConnectionClosed(WebSocketSession socket, CloseStatus status) throws Exception {
                if (socket.getAttributes().get(ATTRIBUTE) instanceof Disposable watch) {
                    watch.dispose();
                }
                super.afterConnectionClosed(socket, status);
            }
        });
    }

    private static void close(WebSocketSession socket) {
        try {
            socket.close(CloseStatus.POLICY_VIOLATION.withReason("The HTTP session has ended"));
        } catch (IOException gone) {
            LOG.debug("Failed to close a WebSocket whose HTTP session has ended", gone);
        }
    }
}
