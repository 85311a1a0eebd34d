package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.grapevine.Await;
import jakarta.servlet.AsyncListener;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockAsyncContext;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.web.context.request.async.AsyncRequestNotUsableException;
import org.springframework.web.context.request.async.AsyncWebRequest;
import org.springframework.web.context.request.async.WebAsyncUtils;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;
import reactor.test.publisher.TestPublisher;

@NullMarked
class NonBlockingResponseTest {

    private final MockHttpServletRequest request = new MockHttpServletRequest();
    private final MockHttpServletResponse container = new MockHttpServletResponse();
    private final NonBlockingResponse response = new NonBlockingResponse(request, container);
    private final List<Runnable> tasks = new ArrayList<>();

    /** Headers are not thread-safe, and Spring Security adds its own after the controller has returned. */
    @Test
    void theFirstEventChangesNoHeaderUntilTheContainerLetsItBeWritten() throws IOException {
        open(tasks::add);

        response.getOutputStream().write(':');
        response.flushBuffer();
        assertThat(container.getHeaderNames()).isEmpty();

        tasks.forEach(Runnable::run);
        assertThat(container.getHeader("X-Accel-Buffering")).isEqualTo("no");
        assertThat(container.getContentAsString()).isEqualTo(":");
    }

    /** Tomcat does this if an HTTP/2 connection closes while the first event is on its way. */
    @Test
    void theStreamIsReleasedIfTheContainerEndsTheRequestWithoutCallingTheListener() throws IOException {
        MockAsyncContext context = open(tasks::add);
        response.getOutputStream().write(':');
        TestPublisher<String> events = TestPublisher.create();

        StepVerifier.create(response.pace(events.flux()))
                .then(context::complete)
                .expectComplete()
                .verify(Await.PATIENCE);

        events.assertCancelled();
    }

    @Test
    void aRequestThatHasFailedBeforeTheFirstEventIsADisconnect() {
        open(task -> {
            throw new IllegalStateException("MUST_ERROR");
        });

        assertThatExceptionOfType(AsyncRequestNotUsableException.class)
                .isThrownBy(() -> response.getOutputStream().write(':'));
    }

    /** Starts the response as MVC does, in a container that passes its tasks to the executor. */
    private MockAsyncContext open(Consumer<Runnable> executor) {
        request.setAsyncSupported(true);
        AsyncWebRequest async = WebAsyncUtils.createAsyncWebRequest(request, container);
        WebAsyncUtils.getAsyncManager(request).setAsyncWebRequest(async);
        async.startAsync();
        MockAsyncContext context = new MockAsyncContext(request, container) {
            @Override
            public void start(Runnable task) {
                executor.accept(task);
            }
        };
        context.addListener((AsyncListener) async);
        request.setAsyncContext(context);
        response.onOpen(Mono.never());
        response.start();
        return context;
    }
}
