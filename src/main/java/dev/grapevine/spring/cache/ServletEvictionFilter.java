package dev.grapevine.spring.cache;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import reactor.core.publisher.Mono;

/** Holds a servlet response for the {@link EvictionWaiter}, before it is committed and at its end. */
@NullMarked
@Order(Ordered.HIGHEST_PRECEDENCE + 1)
final class ServletEvictionFilter implements Filter {

    private final Supplier<NamedCaches> caches;

    ServletEvictionFilter(Supplier<NamedCaches> caches) {
        this.caches = caches;
    }

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        HeldResponse held =
                new HeldResponse((HttpServletResponse) response, caches.get().waiter());
        chain.doFilter(request, held);
        held.await();
    }

    private static final class HeldResponse extends HttpServletResponseWrapper {

        private final EvictionWaiter waiter;
        private final Supplier<Mono<Void>> confirmation;

        HeldResponse(HttpServletResponse response, EvictionWaiter waiter) {
            super(response);
            this.waiter = waiter;
            this.confirmation = waiter.beginRequest();
        }

        void await() {
            waiter.block(confirmation.get());
        }

        /** A stream does not wait again for each of its events. */
        private void awaitBeforeCommit() {
            if (!isCommitted()) {
                await();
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
            return super.getWriter();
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
