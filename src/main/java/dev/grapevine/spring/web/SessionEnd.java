package dev.grapevine.spring.web;

import dev.grapevine.spring.support.SessionWatcher;
import org.springframework.core.Ordered;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.ServerWebExchangeDecorator;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import org.springframework.web.server.WebSession;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** Passes the end of a request's shared session to its browser streams, through the Reactor context. */
final class SessionEnd {

    private SessionEnd() {}

    static ContextView asContext(Mono<Void> ended) {
        return Context.of(SessionEnd.class, ended);
    }

    static Mono<Void> from(ContextView context) {
        return context.<Mono<Void>>getOrEmpty(SessionEnd.class).orElse(Mono.never());
    }

    /**
     * Notes the session that a WebFlux request loads. A stream must not load it itself, which would keep it alive. A
     * request that never loads its session owes no permission to it.
     */
    record Filter(SessionWatcher sessions) implements WebFilter, Ordered {

        @Override
        public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
            Sinks.One<WebSession> loaded = Sinks.one();
            ServerWebExchange observed = new ServerWebExchangeDecorator(exchange) {
                @Override
                public Mono<WebSession> getSession() {
                    return super.getSession().doOnNext(loaded::tryEmitValue);
                }
            };
            return chain.filter(observed)
                    .contextWrite(
                            asContext(loaded.asMono().flatMap(session -> sessions.whenEnded(session::getAttribute))));
        }

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE; // before any filter that authenticates
        }
    }
}
