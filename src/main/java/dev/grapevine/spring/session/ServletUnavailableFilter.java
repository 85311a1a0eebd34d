package dev.grapevine.spring.session;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.http.HttpHeaders;

/** Answers a {@link SessionUnavailableException} from other filters with 503, where the container would send 500. */
final class ServletUnavailableFilter implements Filter {

    /** Without these, a browser hides the status from a script of another origin. */
    private static final Pattern CORS_HEADER = Pattern.compile("(?i)Access-Control-.*|Vary");

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        try {
            chain.doFilter(request, response);
        } catch (ServletException | RuntimeException failure) {
            if (response.isCommitted() || !isUnavailable(failure)) {
                throw failure;
            }
            // Avoids sendError, whose error page would need the session too.
            HttpServletResponse http = (HttpServletResponse) response;
            Map<String, List<String>> cors = new HashMap<>();
            http.getHeaderNames().stream()
                    .filter(CORS_HEADER.asMatchPredicate())
                    .forEach(name -> cors.put(name, List.copyOf(http.getHeaders(name))));
            http.reset();
            cors.forEach((name, values) -> values.forEach(value -> http.addHeader(name, value)));
            http.setStatus(HttpServletResponse.SC_SERVICE_UNAVAILABLE);
            http.setHeader(HttpHeaders.RETRY_AFTER, "1");
            http.setContentType("text/plain");
            http.getWriter().write("Sessions are unavailable\n");
        }
    }

    private static boolean isUnavailable(Throwable failure) {
        return NestedExceptionUtils.getMostSpecificCause(failure) instanceof SessionUnavailableException;
    }
}
