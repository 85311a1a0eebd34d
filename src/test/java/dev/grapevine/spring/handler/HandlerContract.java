package dev.grapevine.spring.handler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import dev.grapevine.queue.DeadLetterException;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.RequestService;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.handler.Shop.Price;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Publisher;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.core.ParameterizedTypeReference;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

/** What another member sees of annotated methods, on a real and on a simulated cluster. */
@NullMarked
@SpringBootTest(classes = Shop.class, properties = "shop.queue=tags")
@SuppressWarnings("NullAway.Init") // injected
abstract class HandlerContract {

    private static final Duration SOON = Duration.ofSeconds(20);
    private static final Price APPLE = new Price("apple", 42);

    @Autowired
    Grapevine application;

    @Autowired
    GrapevineJson json;

    @Autowired
    Shop shop;

    /** Returns a member without handlers. */
    abstract Grapevine caller();

    /** Lets the calls that were made take effect. */
    abstract void settle();

    @BeforeEach
    void forget() {
        shop.done.clear();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "optional", "mono", "future"})
    void aResponderRepliesWithItsValueOrWithNothing(String name) {
        verify(service(name).request("apple"))
                .expectNext(APPLE)
                .expectComplete()
                .verify(SOON);
        verify(service(name).request("pear")).expectComplete().verify(SOON);
    }

    @Test
    void aFluxIsStreamedOnDemand() {
        StepVerifier.create(service("flux").stream("tea"), 2)
                .then(this::settle)
                .expectNext(new Price("tea", 1), new Price("tea", 2))
                .thenCancel()
                .verify(SOON);
    }

    @Test
    void aVoidResponderRunsAndRepliesWithNothing() {
        verify(service("void").request("tea")).expectComplete().verify(SOON);
        assertThat(shop.done).containsExactly("tea");
    }

    @Test
    void theTypesOfAnInheritedMethodAreThoseOfTheSubclass() {
        verify(caller().service("total", baskets(), json.codec(Long.class)).request(List.of(APPLE, APPLE)))
                .expectNext(84L)
                .expectComplete()
                .verify(SOON);
    }

    @Test
    void theCallerLearnsWhatTheMethodThrew() {
        assertThat(reason(service("throwing").request("tea"))).isEqualTo("IOException: no price list for tea");
    }

    @Test
    void nullInsteadOfAPublisherIsAFailureThatNamesTheMethod() {
        assertThat(reason(service("null").request("tea"))).contains("Shop.nothing returned null instead of a Mono");
    }

    @Test
    void aRequestOfAnotherTypeFailsAndTheNextSucceeds() {
        RequestService<List<Price>, Price> wrong = caller().service("plain", baskets(), json.codec(Price.class));
        assertThat(reason(wrong.request(List.of(APPLE)))).contains("java.lang.String");
        verify(service("plain").request("apple"))
                .expectNext(APPLE)
                .expectComplete()
                .verify(SOON);
    }

    @Test
    void aWorkerRunsTheJobsOfTheQueueThatAPropertyNames() {
        WorkQueue<Price> tags = caller().queue("tags", json.codec(Price.class));
        assertThat(tags.workers()).containsExactly(application.self());
        verify(tags.send(APPLE)).expectComplete().verify(SOON);
        assertThat(shop.done).containsExactly(APPLE);
    }

    @Test
    void aJobIsRetriedWhenItsMonoFails() {
        QueueOptions<List<Price>> noBackoff =
                QueueOptions.<List<Price>>defaults().withBackoff(Duration.ZERO, Duration.ZERO);
        verify(application.queue("deliveries", baskets(), noBackoff).send(List.of(APPLE)))
                .expectComplete()
                .verify(SOON);
        assertThat(shop.done).containsExactly(APPLE);
    }

    @Test
    void aWorkerCanRefuseTheRetries() {
        verify(application.queue("refunds", json.codec(Long.class)).send(7L))
                .expectErrorSatisfies(error -> assertThat(error)
                        .isInstanceOf(DeadLetterException.class)
                        .hasMessageContainingAll("after 1 attempt", "no refund of 7"))
                .verify(SOON);
    }

    @Test
    void aWorkerRunsNoMoreJobsThanItsConcurrency() {
        WorkQueue<String> loaves = caller().queue("loaves", json.codec(String.class));
        verify(loaves.sendAll(Flux.just("rye", "spelt")))
                .then(() -> shop.started.asFlux().blockFirst(SOON))
                .then(() -> verify(service("plain").request("pear"))
                        .expectComplete()
                        .verify(SOON))
                .then(() -> assertThat(
                                shop.started.asFlux().take(2).collectList().toFuture())
                        .isNotDone())
                .then(() -> shop.oven.tryEmitEmpty().orThrow())
                .then(this::settle)
                .expectComplete()
                .verify(SOON);
        assertThat(shop.done).containsExactly("rye", "spelt");
    }

    private RequestService<String, Price> service(String name) {
        return caller().service(name, json.codec(String.class), json.codec(Price.class));
    }

    private Codec<List<Price>> baskets() {
        return json.codec(new ParameterizedTypeReference<>() {});
    }

    private <T> StepVerifier.Step<T> verify(Publisher<T> call) {
        return StepVerifier.create(call).then(this::settle);
    }

    private String reason(Publisher<?> call) {
        StringBuilder reason = new StringBuilder();
        verify(call)
                .consumeErrorWith(error -> assertThat(error)
                        .isInstanceOfSatisfying(
                                RemoteFailureException.class, failure -> reason.append(failure.reason())))
                .verify(SOON);
        return reason.toString();
    }
}
