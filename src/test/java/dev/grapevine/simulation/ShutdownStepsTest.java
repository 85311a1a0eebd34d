package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.LogLines;
import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.support.StopHook;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.StepVerifier;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

class ShutdownStepsTest {

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Context KEEPS_LINKS = Context.of(StopHook.class, new StopHook(Mono.empty(), () -> 0, true));

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).seed(1).start();
    private final Grapevine node = cluster.node(0);
    private final WorkQueue<String> exports = node.queue("exports", Codecs.utf8());

    @BeforeEach
    void form() {
        cluster.awaitMembership(LIMIT);
        cluster.await(node.ready(), LIMIT);
    }

    @Test
    void eachStepRefusesMoreCalls() {
        cluster.await(cluster.node(1).queue("exports", Codecs.utf8()).work(job -> Mono.empty()), LIMIT);
        Mono<?> put = node.map("stock", Codecs.utf8()).put("a", "1");
        List<Mono<?>> calls = List.of(node.join(), exports.send("a"), exports.enqueue("a"), put);

        assertThat(calls).map(this::succeeds).containsExactly(true, true, true, true);
        time(node.leave());
        assertThat(calls).map(this::succeeds).containsExactly(false, true, true, true);
        time(node.drain());
        assertThat(calls).map(this::succeeds).containsExactly(false, false, true, true);
        time(node.stop());
        assertThat(calls).map(this::succeeds).containsExactly(false, false, false, false);
    }

    @Test
    void aDetachedNodeEndsItsStreamsAndStillPublishesAndWritesUntilTheNextStop() {
        cluster.await(cluster.node(1).queue("exports", Codecs.utf8()).work(job -> Mono.empty()), LIMIT);
        List<Mono<?>> calls = List.of(
                exports.send("a"),
                exports.enqueue("a"),
                node.map("stock", Codecs.utf8()).getLatest("a"),
                node.map("stock", Codecs.utf8()).withReadYourWrites().put("b", "1"),
                node.atomicMap("codes", Codecs.utf8()).put("a", "1"),
                node.leases().run("a", LIMIT, lease -> Mono.empty()));

        time(node.stop().contextWrite(KEEPS_LINKS));

        assertThat(time(Flux.merge(node.membership(), node.joinState(), exports.deadLetters())
                        .then()))
                .isLessThan(Duration.ofMillis(10));
        assertThat(calls).allSatisfy(call -> assertThat(
                        cluster.await(call.materialize(), Duration.ofMillis(10)).isOnError())
                .isTrue());
        cluster.advance(LIMIT);
        List<String> received = new ArrayList<>();
        cluster.node(1).topic("prices", Codecs.utf8()).messages().subscribe(message -> received.add(message.value()));
        cluster.advance(Duration.ofSeconds(1));
        time(node.topic("prices", Codecs.utf8()).publish("1"));
        time(node.map("stock", Codecs.utf8()).put("a", "1"));
        assertThat(LogLines.withInfo("dev.grapevine.runtime.node.NodeShutdown", () -> time(node.stop())))
                .singleElement()
                .asString()
                .containsPattern("stopped in \\d{1,3} ms");
        cluster.advance(Duration.ofSeconds(2));
        assertThat(cluster.node(1).links()).isEmpty();
        assertThat(received).containsExactly("1");
        assertThat(cluster.node(1).map("stock", Codecs.utf8()).get("a")).contains("1");
    }

    @Test
    void aDetachedNodeRefusesTheCallsOfAHandlerThatOutlastedTheDrain() {
        Sinks.One<ContextView> handler = Sinks.one();
        cluster.await(
                exports.work(job -> Mono.deferContextual(context -> {
                    handler.tryEmitValue(context);
                    return Mono.never();
                })),
                LIMIT);
        exports.send("a").onErrorComplete().subscribe();
        ContextView context = cluster.await(handler.asMono(), LIMIT);

        time(node.stop().contextWrite(KEEPS_LINKS));

        assertThat(succeeds(exports.send("b").contextWrite(context))).isFalse();
    }

    @Test
    void steadyWaitsForEvictionsDoNotDelayAStop() {
        List<SharedCache<String>> caches = Stream.of(0, 1)
                .map(member -> new SharedCaches(cluster.node(member), cluster.scheduler(member))
                        .registerTracked("prices", Codecs.utf8(), key -> {}, () -> {}))
                .toList();
        Flux.interval(Duration.ofNanos(300_000), cluster.scheduler(0))
                .take(Duration.ofSeconds(3), cluster.scheduler(0))
                .doOnNext(tick -> caches.get(0).evict("tea"))
                .flatMap(tick -> caches.get(0).awaitPeers(Duration.ofMillis(250)))
                .subscribe();
        cluster.advance(Duration.ofMillis(200));

        assertThat(time(node.stop())).isLessThan(Duration.ofMillis(500));
    }

    @Test
    void stopLeavesBeforeItDrains() {
        startStuckJob();
        node.stop().subscribe();
        cluster.advance(Duration.ofMillis(100));

        assertThat(node.currentState()).isEqualTo(JoinState.LEFT);
        assertThat(cluster.node(1).members()).hasSize(1);
    }

    @Test
    void theTimeBetweenTwoStepsDoesNotCount() {
        startStuckJob();
        Duration leave = time(node.leave());
        cluster.advance(Duration.ofMinutes(1));

        assertThat(time(node.stop()).plus(leave)).isBetween(Duration.ofSeconds(20), Duration.ofSeconds(21));
    }

    @Test
    void workThatIsDrainedWithTheLeaveSharesTheDeadline() {
        startStuckJob();
        Duration leave =
                time(node.leave().contextWrite(Context.of(StopHook.class, new StopHook(Mono.never(), () -> 0, false))));

        assertThat(leave).isBetween(Duration.ofSeconds(20), Duration.ofSeconds(21));
        assertThat(time(node.stop())).isLessThan(Duration.ofSeconds(1));
    }

    @Test
    void pendingSendsThatNeverEndStayWithinTheDeadline() {
        startStuckJob();
        Context hook = Context.of(StopHook.class, new StopHook(Mono.never(), () -> 0, false));

        assertThat(time(node.stop().contextWrite(hook))).isBetween(Duration.ofSeconds(21), Duration.ofSeconds(22));
    }

    @Test
    void theSummaryCountsWhatWasHandedOverAndInterrupted() {
        startStuckJob();
        node.leases(Replicas.all())
                .run("a", LIMIT, lease -> Mono.never())
                .onErrorComplete()
                .subscribe();
        cluster.advance(Duration.ofSeconds(1));

        assertThat(summary())
                .containsPattern("handed over: 1 enqueued job[,;]")
                .endsWith("interrupted: 1 calls under leases, 1 requests and jobs; may be lost: nothing");
    }

    @Test
    void aCleanStopCountsOneJobInTheSingular() {
        time(exports.enqueue("a"));

        assertThat(cleanSummary()).endsWith(", after handing over 1 enqueued job and 2 changes to maps and queues");
    }

    @Test
    void aCleanStopCountsOneChangeInTheSingular() {
        time(node.map("stock", Codecs.utf8()).put("a", "1"));

        assertThat(cleanSummary()).endsWith(", after handing over 1 change to maps and queues");
    }

    @Test
    void theSummaryCountsWhatAPartitionedMemberTakesWithIt() {
        cluster.partition(Set.of(0), Set.of(1));
        time(node.map("stock", Codecs.utf8()).put("a", "1"));
        time(node.topic("orders", Codecs.utf8()).publish("a"));

        assertThat(summary())
                .endsWith("handed over: nothing; interrupted: nothing; may be lost: 1 changes to maps and queues,"
                        + " 1 slow or unreachable members' share of the last messages");
    }

    @Test
    void theSummaryDoesNotCountTheRecordsOfLeasesAndCompletedJobs() {
        time(exports.work(job -> node.leases(Replicas.all()).run("a", LIMIT, lease -> Mono.empty())));
        time(exports.enqueue("a"));
        cluster.advance(Duration.ofSeconds(1));
        time(cluster.node(1).stop());
        time(node.map("stock", Codecs.utf8()).put("a", "1"));

        assertThat(summary()).endsWith("may be lost: 1 changes to maps and queues");
    }

    @Test
    void theSummaryCountsTheJobsThatAPartitionedMemberTakesWithIt() {
        cluster.partition(Set.of(0), Set.of(1));
        exports.enqueue("a").and(exports.enqueue("b")).onErrorComplete().subscribe();
        cluster.advance(Duration.ofMillis(100));

        assertThat(summary()).endsWith("may be lost: 2 enqueued jobs, 2 changes to maps and queues");
    }

    @Test
    void theSummaryIncludesTheEventsThatAnIntegrationHasLost() {
        node.stop()
                .contextWrite(Context.of(StopHook.class, new StopHook(Mono.empty(), () -> 39, false)))
                .subscribe();

        assertThat(summary()).endsWith("may be lost: 39 shared events");
    }

    @Test
    void theSummaryCountsALeaseThatWasLostDuringTheDrain() {
        node.leases(Replicas.all())
                .run("a", LIMIT, lease -> Mono.never())
                .onErrorComplete()
                .subscribe();
        cluster.advance(Duration.ofSeconds(1));
        time(node.leave());
        cluster.stall(0, Duration.ofSeconds(12));

        assertThat(summary()).contains("interrupted: 1 calls under leases;");
    }

    @Test
    void aJoinerDoesNotRepeatTheJobsThatTheLastMemberIsDraining() {
        List<String> runs = new ArrayList<>();
        time(cluster.node(1).stop());
        time(exports.work(job -> {
            runs.add(job.value());
            return Mono.delay(Duration.ofSeconds(15), cluster.scheduler());
        }));
        time(exports.enqueue("a"));
        cluster.stop(0);
        cluster.advance(Duration.ofSeconds(2));

        cluster.grow(3);
        time(cluster.node(2).queue("exports", Codecs.utf8()).work(job -> Mono.just(runs.add(job.value()))));
        cluster.advance(LIMIT);

        assertThat(runs).containsExactly("a");
    }

    @Test
    void noTopicHandlerStartsAfterTheStop() {
        List<String> started = new ArrayList<>();
        Sinks.Empty<Void> finished = Sinks.empty();
        Topic<String> orders = node.topic("orders", Codecs.utf8()).deliverOn(cluster.scheduler());
        StepVerifier handling = StepVerifier.create(orders.handle(message -> {
                    started.add(message.value());
                    return finished.asMono();
                }))
                .expectComplete()
                .verifyLater();
        time(orders.publish("a").then(orders.publish("b")).then(orders.publish("c")));

        assertThat(summary()).endsWith("may be lost: 3 messages not yet consumed");
        finished.tryEmitEmpty();
        cluster.advance(Duration.ofSeconds(1));

        handling.verify(Duration.ofSeconds(1));
        assertThat(started).containsExactly("a");
    }

    private void startStuckJob() {
        time(exports.work(job -> Mono.never()));
        time(exports.enqueue("a"));
        cluster.advance(Duration.ofSeconds(1));
    }

    private boolean succeeds(Mono<?> call) {
        return Boolean.TRUE.equals(
                cluster.await(call.thenReturn(true).onErrorReturn(IllegalStateException.class, false), LIMIT));
    }

    private String cleanSummary() {
        return String.join("\n", LogLines.withInfo("dev.grapevine.runtime.node.NodeShutdown", () -> time(node.stop())));
    }

    private String summary() {
        List<String> lines = LogLines.of("dev.grapevine.runtime.node.NodeShutdown", () -> time(node.stop()));
        return lines.get(lines.size() - 1);
    }

    private Duration time(Mono<?> step) {
        Duration start = cluster.time();
        cluster.await(step, LIMIT);
        return cluster.time().minus(start);
    }
}
