package dev.grapevine.spring.cache;

import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Mono;

/** Holds a WebFlux response for the {@link EvictionWaiter}. */
@NullMarked
@Order(Ordered.HIGHEST_PRECEDENCE + 1)
final class ReactiveEvictionFilter implements WebFilter {

    private final Supplier<NamedCaches> caches;

    ReactiveEvictionFilter(Supplier<NamedCaches> caches) {
        this.caches = caches;
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        exchange.getResponse().beforeCommit(caches.get().waiter().beginRequest());
        return chain.filter(exchange);
    }
}
