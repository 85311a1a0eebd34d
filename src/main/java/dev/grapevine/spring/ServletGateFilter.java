package dev.grapevine.spring;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpHeaders;

/**
 * Applies the {@link RequestGate} under Spring MVC, ahead of security and session filters, which may read maps.
 *
 * <p>A waiting request blocks its thread, because an asynchronous dispatch would skip most of the later filters.
 */
@NullMarked
@Order(Ordered.HIGHEST_PRECEDENCE)
final class ServletGateFilter implements Filter {

    private final Supplier<RequestGate> gates;
    private final Semaphore permits;

    ServletGateFilter(Supplier<RequestGate> gates, int maxWaiting) {
        this.gates = gates;
        this.permits = new Semaphore(maxWaiting);
    }

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        RequestGate gate = gates.get();
        if (gate.isOpen()
                || gate.excludes(pathWithinServlet((HttpServletRequest) request))
                || gate.await(permits).blockOptional().orElse(false)) {
            chain.doFilter(request, response);
        } else {
            refuse((HttpServletResponse) response);
        }
    }

    private static String pathWithinServlet(HttpServletRequest request) {
        return Objects.requireNonNullElse(request.getPathInfo(), request.getServletPath());
    }

    /** Avoids {@code sendError}, whose error page would run the application's filters. */
    private static void refuse(HttpServletResponse response) throws IOException {
        response.setStatus(HttpServletResponse.SC_SERVICE_UNAVAILABLE);
        response.setHeader(HttpHeaders.RETRY_AFTER, RequestGate.RETRY_AFTER_SECONDS);
        response.setContentType("text/plain");
        response.getWriter().write(RequestGate.REFUSAL);
    }
}
