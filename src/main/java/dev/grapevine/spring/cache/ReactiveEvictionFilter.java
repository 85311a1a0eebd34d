package dev.grapevine.spring.cache;

import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Mono;

/** Holds the start of a WebFlux response for the {@link EvictionWaiter}, and the end of a streamed one. */
@NullMarked
@Order(Ordered.HIGHEST_PRECEDENCE + 1)
final class ReactiveEvictionFilter implements WebFilter {

    private final Supplier<NamedCaches> caches;

    ReactiveEvictionFilter(Supplier<NamedCaches> caches) {
        this.caches = caches;
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        Supplier<Mono<Void>> confirmation = caches.get()
                .waiter()
                .beginRequest(exchange.getRequest().getMethod().name())::confirmation;
        exchange.getResponse().beforeCommit(confirmation);
        return chain.filter(exchange).then(Mono.defer(confirmation));
    }
}
