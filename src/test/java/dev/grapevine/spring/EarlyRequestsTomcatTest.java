package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** HTTP requests to an instance that is still starting, under Spring MVC. */
@NullMarked
class EarlyRequestsTomcatTest extends EarlyRequestsTest {

    @Override
    WebApplicationType type() {
        return WebApplicationType.SERVLET;
    }

    @Test
    void waitingRequestsLeaveHalfOfTheThreadsToProbes() {
        start("server.tomcat.threads.max=10", "grapevine.http.sync-timeout=5m");

        StepVerifier.create(Flux.range(0, 30)
                        .flatMap(i -> Mono.fromFuture(get("/value")))
                        .publishOn(Schedulers.boundedElastic()))
                .expectNextSequence(Collections.nCopies(25, "503 retry after 1"))
                .then(() -> assertThat(get("/actuator/health/liveness").join()).contains("UP"))
                .then(this::admit)
                .expectNextSequence(Collections.nCopies(5, "200 value"))
                .expectComplete()
                .verify(SOON);
    }
}
