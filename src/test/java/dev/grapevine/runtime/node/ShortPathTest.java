package dev.grapevine.runtime.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.Scannable;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/**
 * Bounds the core steps and the frames of each operation, summed over three members with default settings. The
 * operations run 10 ms apart in virtual time. The bounds include the ticks and probes of that time, and leave less room
 * than one more step or frame per operation needs.
 */
class ShortPathTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final int REPEATS = 200;

    private final Set<Step> steps = Collections.newSetFromMap(new IdentityHashMap<>());
    private final SimulatedCluster cluster = start();
    private final Grapevine caller = cluster.node(0);
    private final SoftAssertions softly = new SoftAssertions();

    private int messages;
    private int jobs;

    @Tag("ci")
    @ParameterizedTest(name = "beside {0} idle maps")
    @ValueSource(ints = {0, 1_000})
    void eachOperationStaysWithinItsStepsAndFrames(int maps) {
        fill(maps);
        for (int i = 0; i < cluster.size(); i++) {
            cluster.node(i).topic("t", Codecs.utf8()).messages().subscribe(message -> messages++);
        }
        Grapevine other = cluster.node(1);
        other.service("s", Codecs.utf8(), Codecs.utf8())
                .serve(request -> Mono.just(request.value()))
                .subscribe();
        other.queue("q", Codecs.utf8())
                .work(job -> Mono.fromRunnable(() -> jobs++))
                .subscribe();
        var map = caller.map("m", Codecs.utf8());

        check("publish", 3.4, 2.3, caller.topic("t", Codecs.utf8()).publish("v"));
        check("put", 3.4, 2.3, map.put("k", "v"));
        check(
                "request",
                4.5,
                2.4,
                caller.service("s", Codecs.utf8(), Codecs.utf8()).request("v"));
        check("confirmed put", 9.5, 10.3, map.put("k", "v", Replicas.all(), TIMEOUT));
        check("enqueue", 13.0, 10.5, Mono.defer(() -> caller.queue("q", Codecs.utf8())
                .enqueue("v")));
        check("lock", 9.5, 8.3, caller.leases(Replicas.majority()).run("l", TIMEOUT, lease -> Mono.just(1)));

        softly.assertAll();
        assertThat(messages).isEqualTo(3 * (REPEATS + 1));
        assertThat(jobs).isEqualTo(REPEATS + 1);
    }

    @ParameterizedTest(name = "beside {0} idle maps")
    @ValueSource(ints = {0, 1_000})
    @Tag("ci")
    void anIdleMemberDoesLittleMoreThanOneProbePerSecond(int maps) {
        fill(maps);
        steps.clear();

        cluster.advance(Duration.ofSeconds(60));

        checkRecorded("a member's idle second", 3 * 60, 3.5, 2.5);
        softly.assertAll();
    }

    private void fill(int maps) {
        for (int i = 0; i < maps; i++) {
            caller.map("idle" + i, Codecs.utf8()).put("k", "v").subscribe();
        }
        cluster.advance(Duration.ofSeconds(30));
    }

    private void check(String name, double maxSteps, double maxFrames, Mono<?> operation) {
        cluster.await(operation, TIMEOUT); // the first call opens stores and sessions
        cluster.advance(Duration.ofSeconds(5));
        steps.clear();
        for (int i = 0; i < REPEATS; i++) {
            cluster.await(operation, TIMEOUT);
            cluster.advance(Duration.ofMillis(10));
        }
        checkRecorded(name, REPEATS, maxSteps, maxFrames);
    }

    private void checkRecorded(String name, double count, double maxSteps, double maxFrames) {
        List<?> inputs = steps.stream().map(Step::input).toList();
        List<?> frames = steps.stream()
                .flatMap(step -> step.effects().stream())
                .filter(Effect.Send.class::isInstance)
                .map(send -> ((Effect.Send) send).frame())
                .toList();
        softly.assertThat(inputs.size() / count)
                .as("steps of %s: %s", name, byType(inputs))
                .isPositive()
                .isLessThanOrEqualTo(maxSteps);
        softly.assertThat(frames.size() / count)
                .as("frames of %s: %s", name, byType(frames))
                .isPositive()
                .isLessThanOrEqualTo(maxFrames);
    }

    private static Object byType(List<?> values) {
        return values.stream()
                .collect(Collectors.groupingBy(
                        value -> value.getClass().getSimpleName(), TreeMap::new, Collectors.counting()));
    }

    /** The steps have no API, so a hook taps the operators that the starting nodes attach to their sinks. */
    private SimulatedCluster start() {
        String hook = getClass().getName();
        Hooks.onEachOperator(
                hook,
                Operators.lift(
                        operator -> operator.scanUnsafe(Scannable.Attr.PARENT) instanceof Sinks.Many,
                        (operator, downstream) -> new StepRecorder(downstream, steps)));
        try {
            SimulatedCluster started = SimulatedCluster.builder()
                    .members(3)
                    .expectedMembers(3)
                    .seed(1)
                    .latency(Duration.ofNanos(100_000), Duration.ZERO)
                    .start();
            started.awaitMembership(TIMEOUT);
            return started;
        } finally {
            Hooks.resetOnEachOperator(hook);
        }
    }

    private record StepRecorder(CoreSubscriber<Object> downstream, Set<Step> steps) implements CoreSubscriber<Object> {
        @Override
        public void onNext(Object value) {
            if (value instanceof Step step) {
                steps.add(step);
            }
            downstream.onNext(value);
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            downstream.onSubscribe(subscription);
        }

        @Override
        public void onError(Throwable error) {
            downstream.onError(error);
        }

        @Override
        public void onComplete() {
            downstream.onComplete();
        }

        @Override
        public Context currentContext() {
            return downstream.currentContext();
        }
    }
}
