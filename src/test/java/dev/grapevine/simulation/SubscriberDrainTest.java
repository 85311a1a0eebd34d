package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.request.RequestService;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.Unhandled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A graceful stop of a node whose topic subscribers are behind. */
@NullMarked
@Tag("ci")
class SubscriberDrainTest {

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).start();
    private final Grapevine node = cluster.node(1);
    private final Topic<String> topic = node.topic("t", Codecs.utf8());
    private final Topic<String> remote = cluster.node(0).topic("t", Codecs.utf8());
    private final List<String> handled = new ArrayList<>();

    @BeforeEach
    void awaitMembership() {
        cluster.awaitMembership(LIMIT);
    }

    @ParameterizedTest
    @CsvSource({"100, PT0.05S", "3, PT5S"})
    void aHandlerFinishesItsBacklog(int messages, Duration each) {
        topic.handle(message -> work(message, each)).subscribe();
        publish(messages);

        stop();

        assertThat(handled).hasSize(messages);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSubscriberFinishesItsBacklog(boolean ownBuffer) {
        SubscriberOptions defaults = SubscriberOptions.defaults();
        topic.with(ownBuffer ? defaults.withBuffer(100, Overflow.ERROR) : defaults)
                .messages()
                .concatMap(message -> work(message, Duration.ofMillis(100)))
                .subscribe();
        publish(100);

        stop();
        cluster.advance(Duration.ofMillis(100)); // the node cannot see the work on the last message

        assertThat(handled).hasSize(100);
    }

    @Test
    void aHandlerCanStillCallAndWrite() {
        cluster.await(service(cluster.node(0)).serve(request -> Mono.just("reply")), LIMIT);
        topic.handle(message -> work(message, Duration.ofMillis(100))
                        .then(service(node).request(message.value()))
                        .flatMap(reply -> map(node).put(message.value(), reply)))
                .subscribe();
        publish(50);

        stop();

        assertThat(map(cluster.node(0)).size()).isEqualTo(50);
    }

    @Test
    void aFailedMessageIsRetried() {
        Set<String> failed = new HashSet<>();
        topic.handle(message -> failed.add(message.value())
                        ? Mono.error(new IllegalStateException("first attempt"))
                        : work(message, Duration.ZERO))
                .subscribe();
        publish(10);

        stop();

        assertThat(handled).hasSize(10);
    }

    @Test
    void subscribersWithoutProgressHoldTheStopOnlyBriefly() {
        topic.messages().concatMap(message -> Mono.never()).subscribe();
        topic.acknowledgeable()
                .concatMap(item -> Mono.fromSupplier(item::acknowledge).then(Mono.never()))
                .subscribe();
        publish(10);

        assertThat(stop()).isLessThan(Duration.ofSeconds(3));
    }

    @Test
    void theDrainTimeoutEndsTheWait() {
        topic.handle(message -> work(message, SECOND)).subscribe();
        publish(100);

        assertThat(stop()).isBetween(Duration.ofSeconds(20), Duration.ofSeconds(21));
    }

    @ParameterizedTest
    @ValueSource(ints = {50, 125})
    void steadyTrafficNeitherProlongsTheStopNorReachesAHandlerThatCannotWrite(int periodMillis) {
        List<Unhandled<String>> givenUp = new ArrayList<>();
        topic.handle(message ->
                        work(message, Duration.ofMillis(100)).then(map(node).put(message.value(), "")))
                .subscribe(givenUp::add);
        publish(40);
        List<Long> published = new ArrayList<>();
        Disposable load = remote.publishAll(Flux.interval(Duration.ofMillis(periodMillis), cluster.scheduler())
                        .doOnNext(published::add)
                        .map(i -> "later " + i))
                .subscribe();
        cluster.advance(SECOND);
        int beforeStop = 40 + published.size();

        assertThat(stop()).isLessThan(Duration.ofSeconds(6));
        cluster.advance(Duration.ofSeconds(5));

        assertThat(givenUp).isEmpty();
        assertThat(map(cluster.node(0)).size()).isGreaterThanOrEqualTo(beforeStop);
        load.dispose();
    }

    @Test
    void aHandlerOutlastsAnOutageOfItsDependency() {
        Duration end = cluster.time().plusSeconds(5);
        topic.handle(message -> cluster.time().compareTo(end) < 0
                        ? Mono.error(new IllegalStateException("unavailable"))
                        : work(message, Duration.ZERO))
                .subscribe();
        publish(100);

        stop();

        assertThat(handled).hasSize(100);
    }

    @Test
    void messagesInFlightAreAwaitedUntilTheyAreAcknowledged() {
        topic.with(SubscriberOptions.defaults().withMaxUnacknowledged(100))
                .acknowledgeable()
                .flatMap(item -> work((Message<String>) item.delivery(), Duration.ofSeconds(3))
                        .doOnNext(done -> item.acknowledge()))
                .subscribe();
        publish(100);

        stop();

        assertThat(handled).hasSize(100);
    }

    @Test
    void aHandlerCanFeedAnother() {
        Topic<String> next = node.topic("next", Codecs.utf8());
        next.handle(message -> work(message, Duration.ofMillis(100))).subscribe();
        topic.handle(message ->
                        Mono.delay(Duration.ofMillis(30), cluster.scheduler()).then(next.publish(message.value())))
                .subscribe();
        publish(60);

        stop();

        assertThat(handled).hasSize(60);
    }

    @Test
    void aHandlerCanStillEnqueue() {
        cluster.node(0)
                .queue("q", Codecs.utf8())
                .work(job -> Mono.fromRunnable(() -> handled.add(job.value())))
                .subscribe();
        topic.handle(message -> Mono.delay(Duration.ofMillis(100), cluster.scheduler())
                        .then(node.queue("q", Codecs.utf8()).enqueue(message.value())))
                .subscribe();
        publish(50);

        stop();
        cluster.advance(Duration.ofSeconds(10));

        assertThat(handled).hasSize(50).doesNotHaveDuplicates();
    }

    @Test
    void anIdleHandlerTakesNoMessageOfAnotherMemberAfterTheDrain() {
        topic.handle(message -> work(message, Duration.ZERO)).subscribe();
        cluster.await(node.drain(), LIMIT);

        publish(1);
        cluster.await(topic.publish("own"), LIMIT);
        cluster.advance(SECOND);

        assertThat(handled).containsExactly("own");
    }

    @Test
    void aLargeMessageSurvivesTheEarlyLeaveOfANodeWithHandlers() {
        String large = "x".repeat(4 << 20);
        topic.handle(message -> Mono.empty()).subscribe();
        remote.messages().subscribe(message -> handled.add(message.value()));
        cluster.faults().bandwidth(2 << 20);
        cluster.await(topic.publish(large), LIMIT);

        stop();
        cluster.advance(SECOND);

        assertThat(handled).map(String::length).containsExactly(large.length());
    }

    private void publish(int messages) {
        cluster.await(remote.publishAll(Flux.range(0, messages).map(String::valueOf)), LIMIT);
        cluster.advance(Duration.ofMillis(50));
    }

    private Duration stop() {
        Duration began = cluster.time();
        cluster.await(node.stop(), LIMIT);
        return cluster.time().minus(began);
    }

    private Mono<Boolean> work(Message<String> message, Duration time) {
        return Mono.delay(time, cluster.scheduler()).map(done -> handled.add(message.value()));
    }

    private static RequestService<String, String> service(Grapevine member) {
        return member.service("s", Codecs.utf8(), Codecs.utf8());
    }

    private static ReplicatedMap<String, String> map(Grapevine member) {
        return member.map("m", Codecs.utf8());
    }
}
