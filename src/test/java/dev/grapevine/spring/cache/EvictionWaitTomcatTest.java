package dev.grapevine.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;

import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.Writer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.CacheManager;
import org.springframework.http.HttpMethod;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody;
import reactor.core.publisher.Mono;

/** The waits for evictions under Spring MVC. */
@NullMarked
class EvictionWaitTomcatTest extends EvictionWaitTest {

    @Override
    SpringApplicationBuilder application() {
        return super.application().sources(ServletRequests.class).web(WebApplicationType.SERVLET);
    }

    @Test
    void aRequestThatCompletesWithoutADispatchWaits() throws Exception {
        assertThat(endsEarly(request(HttpMethod.POST, "/completed"), 300)).isFalse();
    }

    @Test
    void aResponseThatClosesItsWriterWaits() throws Exception {
        assertThat(endsEarly(request(HttpMethod.POST, "/writer"), 300)).isFalse();
    }

    @Test
    void aGetDoesNotWaitForAnotherRequest() throws Exception {
        CompletableFuture<Integer> read = request(HttpMethod.GET, "/read").toFuture();
        assertThat(here.getBean(ServletRequests.class).reading).succeedsWithin(CachingApplications.SOON);
        Mono<Integer> write = request(HttpMethod.POST, "/write").cache();

        assertThat(endsEarly(write.or(Mono.fromFuture(read)), 5_000)).isTrue();
        assertThat(read).isCompletedWithValue(200);
        assertThat(write.block(CachingApplications.SOON)).isEqualTo(200);
    }

    @RestController
    static class ServletRequests {

        final CompletableFuture<Boolean> reading = new CompletableFuture<>();
        private final CompletableFuture<Boolean> written = new CompletableFuture<>();
        private final CacheManager caches;

        ServletRequests(CacheManager caches) {
            this.caches = caches;
        }

        @PostMapping({"/void", "/direct"})
        void direct() {
            caches.resetCaches();
        }

        @PostMapping("/put")
        void put() {
            Objects.requireNonNull(caches.getCache("prices")).put("tea", 1);
        }

        @PostMapping("/stream")
        StreamingResponseBody stream() {
            return body -> {
                body.write('a');
                body.flush();
                caches.resetCaches();
            };
        }

        @PostMapping("/completed")
        void completed(HttpServletRequest request, HttpServletResponse response) {
            AsyncContext async = request.startAsync(request, response);
            CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS).execute(() -> {
                caches.resetCaches();
                async.complete();
            });
        }

        @PostMapping("/writer")
        void writer(Writer body) throws IOException {
            caches.resetCaches();
            body.close();
        }

        @GetMapping("/read")
        boolean read() {
            reading.complete(true);
            return written.join();
        }

        @PostMapping("/write")
        void write() {
            caches.resetCaches();
            written.complete(true);
        }
    }
}
