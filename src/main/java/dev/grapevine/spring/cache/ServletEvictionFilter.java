package dev.grapevine.spring.cache;

import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.filter.OncePerRequestFilter;

/** Holds a servlet response for the {@link EvictionWaiter}, before it is committed and at its end. */
@NullMarked
@Order(Ordered.HIGHEST_PRECEDENCE + 1)
final class ServletEvictionFilter extends OncePerRequestFilter {

    private static final String ATTRIBUTE = EvictionWaiter.Request.class.getName();

    private final Supplier<NamedCaches> caches;

    ServletEvictionFilter(Supplier<NamedCaches> caches) {
        this.caches = caches;
    }

    @Override
    protected boolean shouldNotFilterAsyncDispatch() {
        return false;
    }

    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        EvictionWaiter.Request evictions = request.getAttribute(ATTRIBUTE) instanceof EvictionWaiter.Request resumed
                ? resumed
                : caches.get().waiter().beginRequest(request.getMethod());
        request.setAttribute(ATTRIBUTE, evictions);
        Runnable unbind = evictions.bindToThread();
        try {
            chain.doFilter(request, new HeldResponse(response, evictions));
        } finally {
            unbind.run();
            if (!request.isAsyncStarted()) {
                evictions.await();
            } else if (!isAsyncStarted(request)) {
                request.getAsyncContext().addListener(new CompletionListener(evictions));
            }
        }
    }

    /** Unlike Spring MVC, a servlet may complete its asynchronous request without another dispatch. */
    private record CompletionListener(EvictionWaiter.Request evictions) implements AsyncListener {

        @Override
        public void onComplete(AsyncEvent event) {
            evictions.await();
        }

        @Override
        public void onTimeout(AsyncEvent event) {}

        @Override
        public void onError(AsyncEvent event) {}

        @Override
        public void onStartAsync(AsyncEvent event) {}
    }

    private static final class HeldResponse extends HttpServletResponseWrapper {

        private final EvictionWaiter.Request evictions;

        HeldResponse(HttpServletResponse response, EvictionWaiter.Request evictions) {
            super(response);
            this.evictions = evictions;
        }

        /** A stream does not wait again for each of its events. */
        private void awaitBeforeCommit() {
            if (!isCommitted()) {
                evictions.await();
            }
        }

        @Override
        public ServletOutputStream getOutputStream() throws IOException {
            awaitBeforeCommit();
            return super.getOutputStream();
        }

        @Override
        public PrintWriter getWriter() throws IOException {
            awaitBeforeCommit();
            return new PrintWriter(super.getWriter()) {
                @Override
                public void close() {
                    evictions.await();
                    super.close();
                }
            };
        }

        @Override
        public void flushBuffer() throws IOException {
            awaitBeforeCommit();
            super.flushBuffer();
        }

        @Override
        public void sendRedirect(String location) throws IOException {
            awaitBeforeCommit();
            super.sendRedirect(location);
        }
    }
}
