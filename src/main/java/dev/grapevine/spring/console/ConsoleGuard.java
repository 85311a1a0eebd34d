package dev.grapevine.spring.console;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.util.MimeType;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.util.pattern.PathPattern;
import reactor.core.publisher.Mono;

/**
 * Does the HTTP work that an Actuator operation cannot, once for WebFlux and once for Spring MVC.
 *
 * <p>It sets the security headers and refuses actions from other sites. It also passes Spring Security's CSRF token to
 * the page. The page asks for the token only before an action, because loading it may create a session.
 */
final class ConsoleGuard {

    private static final Logger LOG = LoggerFactory.getLogger(ConsoleGuard.class);
    private static final String TOKEN_PARAMETER = "csrf";
    private static final String TOKEN_HEADER = "Grapevine-Csrf";
    private static final Map<String, String> HEADERS = Map.of(
            "Content-Security-Policy",
            ConsolePage.POLICY,
            "X-Content-Type-Options",
            "nosniff",
            HttpHeaders.CACHE_CONTROL,
            "no-store");

    private interface ResponseWriter {
        void write(int status, MimeType type, byte[] body) throws IOException;
    }

    private ConsoleGuard() {}

    /**
     * Under Spring MVC, writes the response directly. The application's own message converters may encode bytes in Base64,
     * or support none.
     */
    static WebEndpointResponse<byte[]> respond(int status, MimeType type, byte[] body) {
        RequestAttributes request = RequestContextHolder.getRequestAttributes();
        if (request != null
                && request.getAttribute(ResponseWriter.class.getName(), RequestAttributes.SCOPE_REQUEST)
                        instanceof ResponseWriter writer) {
            try {
                writer.write(status, type, body);
            } catch (IOException e) {
                LOG.debug("The console's client has gone", e);
            }
            return new WebEndpointResponse<>(status);
        }
        return new WebEndpointResponse<>(body, status, type);
    }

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
            ResponseWriter writer = (status, type, body) -> {
                response.setStatus(status);
                response.setContentType(type.toString());
                response.setContentLength(body.length);
                response.getOutputStream().write(body);
            };
            request.setAttribute(ResponseWriter.class.getName(), writer);
            return true;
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
