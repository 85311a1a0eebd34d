package dev.grapevine.samples.shop;

import dev.grapevine.Grapevine;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.security.web.server.util.matcher.ServerWebExchangeMatcher;
import org.springframework.security.web.server.util.matcher.ServerWebExchangeMatchers;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Mono;

/** Allows five login attempts a minute for each user name, on all instances together. */
@NullMarked
final class LoginLimiter implements WebFilter {

    static final ServerWebExchangeMatcher LOGIN = ServerWebExchangeMatchers.pathMatchers(HttpMethod.POST, "/login");

    private final RateLimiter attempts;

    LoginLimiter(Grapevine grapevine) {
        attempts = grapevine.rateLimiter("logins", RateLimit.of(5, Duration.ofMinutes(1)));
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        return LOGIN.matches(exchange)
                .flatMap(login -> login.isMatch() ? limit(exchange, chain) : chain.filter(exchange));
    }

    Mono<Void> reset(String user) {
        return attempts.reset(key(user));
    }

    private Mono<Void> limit(ServerWebExchange exchange, WebFilterChain chain) {
        return exchange.getFormData()
                .flatMap(form -> attempts.tryAcquire(key(Objects.toString(form.getFirst("username"), ""))))
                .flatMap(verdict ->
                        verdict.isGranted() ? chain.filter(exchange) : refuse(exchange.getResponse(), verdict));
    }

    private static Mono<Void> refuse(ServerHttpResponse response, RateLimiter.Verdict verdict) {
        response.setStatusCode(HttpStatus.TOO_MANY_REQUESTS);
        response.getHeaders().set(HttpHeaders.RETRY_AFTER, Long.toString(verdict.retryAfterSeconds()));
        return response.setComplete();
    }

    /** The user store ignores case, so another spelling must not get further attempts. */
    private static String key(String user) {
        return user.toLowerCase(Locale.ROOT);
    }
}
