package dev.grapevine.spring.session;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.http.HttpHeaders;

/** Answers a {@link SessionUnavailableException} from other filters with 503, where the container would send 500. */
final class ServletUnavailableFilter implements Filter {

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
            http.reset();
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
