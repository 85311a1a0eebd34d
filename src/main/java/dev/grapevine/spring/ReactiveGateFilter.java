package dev.grapevine.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.concurrent.Semaphore;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Mono;

/** Applies the {@link RequestGate} under WebFlux, ahead of security and session filters, which may read maps. */
@NullMarked
@Order(Ordered.HIGHEST_PRECEDENCE)
final class ReactiveGateFilter implements WebFilter {

    private static final int MAX_WAITING = 1000;

    private final Semaphore permits = new Semaphore(MAX_WAITING);
    private final RequestGate gate;

    ReactiveGateFilter(RequestGate gate) {
        this.gate = gate;
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        if (gate.isOpen()
                || gate.excludes(
                        exchange.getRequest().getPath().pathWithinApplication().value())
                // The server of a separate management port inherits the application's filters.
                || WebServerApplicationContext.hasServerNamespace(exchange.getApplicationContext(), "management")) {
            return chain.filter(exchange);
        }
        return gate.await(permits).flatMap(isOpen -> isOpen ? chain.filter(exchange) : refuse(exchange.getResponse()));
    }

    private static Mono<Void> refuse(ServerHttpResponse response) {
        response.setStatusCode(HttpStatus.SERVICE_UNAVAILABLE);
        response.getHeaders().set(HttpHeaders.RETRY_AFTER, RequestGate.RETRY_AFTER_SECONDS);
        response.getHeaders().set(HttpHeaders.CONTENT_TYPE, "text/plain");
        return response.writeWith(Mono.just(response.bufferFactory().wrap(RequestGate.REFUSAL.getBytes(UTF_8))));
    }
}
