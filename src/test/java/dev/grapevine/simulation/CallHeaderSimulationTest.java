package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Requests and jobs keep their headers. Member 0 calls, so a handler on it is reached without a link. */
class CallHeaderSimulationTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Headers TENANT = Headers.of("tenant", "acme");
    private static final CallOptions WITH_TENANT = CallOptions.defaults().withHeaders(TENANT);

    private final SimulatedCluster cluster = SimulatedCluster.builder().start();
    private final List<Headers> seen = new ArrayList<>();

    @BeforeEach
    void awaitCluster() {
        cluster.awaitMembership(PATIENCE);
    }

    @ParameterizedTest
    @CsvSource({"0, 10", "1, 0", "1, 10", "0, 500000", "1, 500000"})
    void requestsAndStreamsCarryHeadersWhateverTheirSize(int responder, int length) {
        serve(responder);
        String value = "x".repeat(length);
        RequestService<String, String> withTenant = service(0).with(WITH_TENANT);

        assertThat(cluster.await(withTenant.request(value), PATIENCE)).isEqualTo(value);
        assertThat(cluster.await(service(0).request(value), PATIENCE)).isEqualTo(value);
        assertThat(cluster.await(withTenant.stream(value).collectList(), PATIENCE))
                .containsExactly(value);

        assertThat(seen).containsExactly(TENANT, Headers.EMPTY, TENANT);
    }

    @Test
    void everyResponderOfRequestAllSeesTheHeaders() {
        IntStream.range(0, cluster.size()).forEach(this::serve);

        cluster.await(service(0).with(WITH_TENANT).requestAll("x").then(), PATIENCE);

        assertThat(seen).containsExactly(TENANT, TENANT, TENANT);
    }

    @Test
    void concurrentRequestsKeepTheLargestHeadersThoughFramesAreLost() {
        serve(1);
        List<Headers> sent = IntStream.range(1_000, 1_100)
                .mapToObj(i -> Headers.of("h", i + "y".repeat(Headers.MAX_BYTES - 9)))
                .toList();
        cluster.faults().loss(0.05).reordering(0.1);

        // Each loss in this burst costs a retransmission timeout, which can add up to the default limit of a call.
        Flux<String> replies = Flux.fromIterable(sent).flatMap(headers -> service(0)
                .with(CallOptions.defaults().withTimeout(PATIENCE).withHeaders(headers))
                .request("x"));
        cluster.await(replies.then(), PATIENCE);

        assertThat(seen).containsExactlyInAnyOrderElementsOf(sent);
    }

    @ParameterizedTest
    @CsvSource({"0, 10", "1, 10", "1, 500000"})
    void everyAttemptOfAJobAndItsDeadLetterHaveTheHeaders(int worker, int length) {
        failJobsOn(worker);
        List<DeadLetter<String>> letters = new ArrayList<>();
        queue(0).deadLetters().subscribe(letters::add);

        cluster.await(queue(0).send("x".repeat(length), TENANT).onErrorComplete(), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));

        assertThat(seen).isEqualTo(Collections.nCopies(3, TENANT));
        assertThat(letters)
                .extracting(letter -> letter.value().length(), DeadLetter::headers)
                .containsExactly(tuple(length, TENANT));
    }

    @Test
    void sendAllGivesEachJobItsOwnHeaders() {
        failJobsOn(1);
        Headers a = Headers.of("job", "a");

        List<DeadLetter<String>> letters = cluster.await(
                queue(0).sendAll(Flux.just("a", "b"), job -> job.equals("a") ? a : Headers.EMPTY)
                        .collectList(),
                PATIENCE);

        assertThat(seen).containsExactlyInAnyOrder(a, a, a, Headers.EMPTY, Headers.EMPTY, Headers.EMPTY);
        assertThat(letters)
                .extracting(DeadLetter::value, DeadLetter::headers)
                .containsExactlyInAnyOrder(tuple("a", a), tuple("b", Headers.EMPTY));
    }

    @Test
    void aJobKeepsItsHeadersWhenAnotherWorkerTakesItOver() {
        cluster.await(queue(1).work(job -> record(job.headers()).then(Mono.never())), PATIENCE);
        Mono<Void> done = queue(0).send("x", TENANT).cache();
        done.subscribe();
        assertThat(cluster.runUntil(() -> !seen.isEmpty(), PATIENCE)).isTrue();

        cluster.crash(1);
        cluster.await(queue(2).work(job -> record(job.headers())), PATIENCE);
        cluster.await(done, PATIENCE);

        assertThat(seen).containsExactly(TENANT, TENANT);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void bytesThatAHandlerPassesOnCarryNoHeaders(int member) {
        serve(2);
        RequestService<Bytes, String> next = cluster.node(member).service("s", Codecs.bytes(), Codecs.utf8());
        cluster.await(
                cluster.node(member)
                        .service("front", Codecs.bytes(), Codecs.utf8())
                        .serve(request -> next.request(request.value())),
                PATIENCE);
        cluster.await(cluster.node(member).queue("q", Codecs.bytes()).work(job -> next.request(job.value())), PATIENCE);

        cluster.await(
                cluster.node(0)
                        .service("front", Codecs.bytes(), Codecs.utf8())
                        .with(WITH_TENANT)
                        .request(Bytes.utf8("x")),
                PATIENCE);
        cluster.await(cluster.node(0).queue("q", Codecs.bytes()).send(Bytes.utf8("x"), TENANT), PATIENCE);

        assertThat(seen).containsExactly(Headers.EMPTY, Headers.EMPTY);
    }

    private void serve(int member) {
        cluster.await(
                service(member).serve(request -> record(request.headers()).thenReturn(request.value())), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));
    }

    private void failJobsOn(int member) {
        cluster.await(
                queue(member).work(job -> record(job.headers()).then(Mono.error(new PlannedFailure()))), PATIENCE);
    }

    private Mono<Void> record(Headers headers) {
        return Mono.fromRunnable(() -> seen.add(headers));
    }

    private RequestService<String, String> service(int member) {
        return cluster.node(member).service("s", Codecs.utf8(), Codecs.utf8());
    }

    private WorkQueue<String> queue(int member) {
        return cluster.node(member)
                .queue("q", Codecs.utf8(), QueueOptions.<String>defaults().withMaxAttempts(3));
    }
}
