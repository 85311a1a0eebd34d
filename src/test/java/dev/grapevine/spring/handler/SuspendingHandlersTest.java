package dev.grapevine.spring.handler;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import dev.grapevine.request.RequestService;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.GrapevineJsonAutoConfiguration;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.mock.env.MockEnvironment;
import reactor.core.Disposable;
import reactor.test.StepVerifier;

/** Kotlin's suspending functions as handlers. Their source is {@code kotlin/SuspendingHandlers.kt} in the resources. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("ci")
@Tag("real-time")
class SuspendingHandlersTest {

    private final List<String> events = new CopyOnWriteArrayList<>();
    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    private final URLClassLoader fixtures = new URLClassLoader(
            new URL[] {SuspendingHandlersTest.class.getResource("/kotlin/suspending-handlers.jar")},
            SuspendingHandlersTest.class.getClassLoader());

    private Grapevine grapevine;
    private GrapevineJson json;
    private Codec<String> text;

    @BeforeAll
    void start() throws ClassNotFoundException {
        context.setEnvironment(new MockEnvironment()
                .withProperty("grapevine.cluster", "suspending")
                .withProperty("grapevine.bind", "127.0.0.1:0"));
        context.register(
                GrapevineAutoConfiguration.class,
                GrapevineJsonAutoConfiguration.class,
                GrapevineHandlersAutoConfiguration.class);
        context.getBeanFactory().registerSingleton("events", (Consumer<String>) events::add);
        context.register(fixtures.loadClass("fixture.SuspendingHandlers"));
        context.refresh();
        grapevine = context.getBean(Grapevine.class);
        json = context.getBean(GrapevineJson.class);
        text = json.codec(String.class);
    }

    @BeforeEach
    void clearEvents() {
        events.clear();
    }

    @AfterAll
    void stop() throws IOException {
        context.close();
        fixtures.close();
    }

    @Test
    void aJobIsDoneWhenItsFunctionHasResumedAndReturned() {
        grapevine.queue("mails", text).send("hello").block(PATIENCE);

        assertThat(events).containsExactly("sent hello");
    }

    @Test
    void theResultOrExceptionOfAFunctionIsTheReply() {
        RequestService<String, List<Long>> prices =
                grapevine.service("prices", text, json.codec(new ParameterizedTypeReference<List<Long>>() {}));

        assertThat(prices.request("tea").block(PATIENCE)).containsExactly(1L, 2L);
        StepVerifier.create(prices.request("jam"))
                .expectErrorSatisfies(
                        error -> assertThat(error).hasMessageContaining("IllegalArgumentException: unknown item"))
                .verify(PATIENCE);
    }

    @Test
    void aFlowIsAStream() {
        RequestService<String, String> quotes = grapevine.service("quotes", text, text);

        assertThat(quotes.stream("tea").collectList().block(PATIENCE)).containsExactly("tea 1", "tea 2");
        assertThat(quotes.request("tea").block(PATIENCE)).isEqualTo("tea 1");
    }

    @Test
    void cancellingARequestCancelsItsCoroutine() {
        Disposable call = grapevine.service("waits", text, text).stream("tea").subscribe();
        Await.until("the function waits", () -> events.contains("waiting for tea"));

        call.dispose();

        Await.until("the coroutine is cancelled", () -> events.contains("cancelled"));
    }
}
