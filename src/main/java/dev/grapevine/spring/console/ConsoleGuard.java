package dev.grapevine.spring.console;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.http.server.ServerHttpResponse;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.mvc.method.annotation.ResponseBodyAdvice;
import org.springframework.web.util.pattern.PathPattern;
import reactor.core.publisher.Mono;

/**
 * Does the HTTP work that an Actuator operation cannot, once for WebFlux and once for Spring MVC.
 *
 * <p>It sets the security headers and refuses actions from other sites. It also passes Spring Security's CSRF token to
 * the page. The page asks for the token only before an action, because loading it may create a session.
 */
final class ConsoleGuard {

    private static final String ADMITTED = ConsoleGuard.class.getName();
    private static final String TOKEN_PARAMETER = "csrf";
    private static final String TOKEN_HEADER = "Grapevine-Csrf";
    private static final Map<String, String> HEADERS = Map.of(
            "Content-Security-Policy",
            ConsolePage.POLICY,
            "X-Content-Type-Options",
            "nosniff",
            HttpHeaders.CACHE_CONTROL,
            "no-store");

    private ConsoleGuard() {}

    /** CORS settings may let another site send JSON, so the content type alone is no protection. */
    private static boolean admit(
            String method, Function<String, @Nullable String> request, BiConsumer<String, String> response) {
        HEADERS.forEach(response);
        String site = request.apply("Sec-Fetch-Site");
        String origin = request.apply(HttpHeaders.ORIGIN);
        // Browsers omit that header on plain HTTP, and a proxy may rewrite Host. Only the page can put its origin in a
        // cookie.
        boolean isOwn = site != null
                ? site.equals("same-origin") || site.equals("none")
                : origin == null
                        || (" " + request.apply(HttpHeaders.COOKIE) + ";")
                                .contains(" grapevine-origin=" + origin + ";");
        return isOwn || !method.equals("POST");
    }

    record ReactiveFilter(PathPattern path) implements WebFilter {

        @Override
        public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
            ServerHttpRequest request = exchange.getRequest();
            if (!path.matches(request.getPath().pathWithinApplication())) {
                return chain.filter(exchange);
            }
            HttpHeaders headers = exchange.getResponse().getHeaders();
            if (!admit(request.getMethod().name(), request.getHeaders()::getFirst, headers::set)) {
                exchange.getResponse().setStatusCode(HttpStatus.FORBIDDEN);
                return Mono.empty();
            }
            Mono<?> token = request.getQueryParams().containsKey(TOKEN_PARAMETER)
                    ? exchange.getAttributeOrDefault(
                            "org.springframework.security.web.server.csrf.CsrfToken", Mono.empty())
                    : Mono.empty();
            return token.doOnNext(found -> headers.set(TOKEN_HEADER, Tokens.describe(found)))
                    .then(Mono.defer(() -> chain.filter(exchange)));
        }
    }

    static final class ServletInterceptor implements HandlerInterceptor {

        @Override
        public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
            if (!admit(request.getMethod(), request::getHeader, response::setHeader)) {
                response.setStatus(HttpStatus.FORBIDDEN.value());
                return false;
            }
            Object token = request.getAttribute("org.springframework.security.web.csrf.CsrfToken");
            if (token != null && request.getParameter(TOKEN_PARAMETER) != null) {
                response.setHeader(TOKEN_HEADER, Tokens.describe(token));
            }
            request.setAttribute(ADMITTED, true);
            return true;
        }
    }

    /** Writes the console's bytes itself, because an application's own JSON converter would encode them in Base64. */
    @ControllerAdvice
    static final class ServletBodyWriter implements ResponseBodyAdvice<Object> {

        @Override
        public boolean supports(MethodParameter returnType, Class<? extends HttpMessageConverter<?>> converter) {
            return true;
        }

        @Override
        public @Nullable Object beforeBodyWrite(
                @Nullable Object body,
                MethodParameter returnType,
                MediaType type,
                Class<? extends HttpMessageConverter<?>> converter,
                org.springframework.http.server.ServerHttpRequest request,
                ServerHttpResponse response) {
            if (!(body instanceof byte[] bytes && request.getAttributes().containsKey(ADMITTED))) {
                return body;
            }
            try {
                response.getBody().write(bytes);
                return null;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Loaded only if the application has Spring Security. */
    private static final class Tokens {

        static String describe(Object token) {
            if (token instanceof org.springframework.security.web.server.csrf.CsrfToken reactive) {
                return reactive.getHeaderName() + " " + reactive.getToken();
            }
            var servlet = (org.springframework.security.web.csrf.CsrfToken) token;
            return servlet.getHeaderName() + " " + servlet.getToken();
        }
    }
}
