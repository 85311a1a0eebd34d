package dev.grapevine.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.web.BrowserStream;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import io.github.bucket4j.distributed.proxy.ProxyManager;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.webflux.test.autoconfigure.WebFluxTest;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.http.MediaType;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

/** A test of a controller that streams a topic; TLS and seeds of production are of no concern to it. */
@WebFluxTest(
        properties = {"grapevine.tls.bundle=nowhere", "grapevine.seeds=127.0.0.1:1", "grapevine.bucket4j.enabled=true"})
class SliceTest {

    record Price(String item, long cents) {}

    @Autowired
    WebTestClient client;

    @Autowired
    Grapevine grapevine;

    @Autowired
    GrapevineJson json;

    @Test
    void aControllerHasANodeThatIsAlone() {
        Flux<Price> prices = client.get()
                .uri("/prices")
                .accept(MediaType.TEXT_EVENT_STREAM)
                .exchange()
                .expectStatus()
                .isOk()
                .returnResult(Price.class)
                .getResponseBody();
        StepVerifier.create(prices)
                .expectNext(new Price("first", 0))
                .then(() -> grapevine
                        .topic("prices", json.codec(Price.class))
                        .publish(new Price("apple", 42))
                        .block())
                .expectNext(new Price("apple", 42))
                .thenCancel()
                .verify();
        assertThat(grapevine.members()).hasSize(1);
    }

    @Test
    void aControllerHasBucket4jsProxyManager(@Autowired ProxyManager<String> buckets) {
        assertThat(buckets.getProxyConfiguration("unused")).isEmpty();
    }

    @Test
    void aControllerHasBrowserStreams() {
        Flux<ServerSentEvent<Price>> events = client.get()
                .uri("/pears")
                .exchange()
                .returnResult(new ParameterizedTypeReference<ServerSentEvent<Price>>() {})
                .getResponseBody();
        StepVerifier.create(events)
                .expectNextMatches(event -> "heartbeat".equals(event.event()))
                .then(() -> grapevine
                        .topic("pears", json.codec(Price.class))
                        .publish(new Price("pear", 7))
                        .block())
                .expectNextMatches(event -> new Price("pear", 7).equals(event.data()))
                .thenCancel()
                .verify(Duration.ofSeconds(20));
    }

    @Test
    void whereNothingAsksForANodeThereIsNone() throws Exception {
        TestContext test = new TestContextManager(Without.class).getTestContext();
        ConfigurableApplicationContext context = (ConfigurableApplicationContext) test.getApplicationContext();
        assertThat(context.getBeanFactory().containsSingleton("grapevine")).isFalse();

        Grapevine late = context.getBean(Grapevine.class);
        assertThat(late.members()).hasSize(1);
        test.markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
        assertThat(late.currentState()).isEqualTo(JoinState.STOPPED);
    }

    @WebFluxTest
    static class Without {

        @Configuration(proxyBeanMethods = false)
        @EnableAutoConfiguration
        static class App {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Prices.class)
    static class App {}

    @RestController
    static class Prices {

        private final Topic<Price> prices;

        private final BrowserStream<Price> pears;

        Prices(Grapevine grapevine, GrapevineJson json, BrowserStreams streams) {
            pears = streams.of(grapevine.topic("pears", json.codec(Price.class)));
            prices = grapevine.topic("prices", json.codec(Price.class));
        }

        @GetMapping("/pears")
        Flux<ServerSentEvent<Price>> pears(ServerWebExchange exchange) {
            return pears.events(exchange);
        }

        @GetMapping(path = "/prices", produces = MediaType.TEXT_EVENT_STREAM_VALUE)
        Flux<Price> all() {
            return Flux.merge(prices.messages().map(Message::value), Flux.just(new Price("first", 0)));
        }
    }
}
