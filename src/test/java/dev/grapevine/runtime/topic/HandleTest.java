package dev.grapevine.runtime.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.SubscriberOverflowException;
import dev.grapevine.topic.Unhandled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

class HandleTest {

    private static final Origin ORIGIN = new Origin(new MemberId(1, 1), 1);
    private static final long SECOND = 1_000_000_000L;

    /** A pause of a second each time, three attempts, ten seconds for each. */
    private static final SubscriberOptions OPTIONS = SubscriberOptions.defaults()
            .withTimeout(Duration.ofSeconds(10))
            .withBackoff(Duration.ofSeconds(1), Duration.ofSeconds(1))
            .withMaxAttempts(3);

    private final ManualBacklog backlog = new ManualBacklog();
    private final List<Long> missed = new ArrayList<>();
    private final List<String> calls = new ArrayList<>();
    private final List<Sinks.Empty<Void>> work = new ArrayList<>();
    private long now = Long.MAX_VALUE - 5 * SECOND; // the clock may overflow
    private final AcknowledgeTimeouts acknowledging = new AcknowledgeTimeouts(() -> now);
    private final TopicChannel<String> channel = new TopicChannel<>(
            "t",
            Codecs.utf8(),
            false,
            new Nowhere(),
            new ReplayRegistry(new CommandQueue()),
            Schedulers.immediate(),
            acknowledging,
            new GrapevineObserver() {
                @Override
                public void subscriberMissed(String topic, long count) {
                    missed.add(count);
                }
            },
            (topic, hasSubscribers) -> {},
            backlog.backlog);

    private void publish(long first, String... words) {
        publish(Priority.NORMAL, first, words);
    }

    private void publish(Priority priority, long first, String... words) {
        List<Bytes> payloads = Stream.of(words).map(Bytes::utf8).toList();
        channel.offer(priority, MessageBatch.messages(ORIGIN, first, payloads), DrainSubscription::wake);
    }

    private void after(long seconds) {
        now += seconds * SECOND;
        acknowledging.tick();
    }

    /** As the node does when it stops. */
    private void stop() {
        channel.complete();
        acknowledging.tick();
    }

    private Flux<String> handled(SubscriberOptions options, Function<Message<String>, Publisher<?>> handler) {
        return channel.with(options)
                .handle(message -> {
                    calls.add(message.value());
                    return handler.apply(message);
                })
                .map(HandleTest::told);
    }

    private static String told(Unhandled<String> unhandled) {
        if (unhandled.delivery() instanceof Message<String> message) {
            return message.value() + " " + unhandled.error();
        }
        assertThat(unhandled.error()).isNull();
        Gap<String> gap = (Gap<String>) unhandled.delivery();
        return gap.reason() + " " + gap.from() + "-" + gap.to();
    }

    private Publisher<?> endless(Message<String> message) {
        Sinks.Empty<Void> sink = Sinks.empty();
        work.add(sink);
        return sink.asMono().doOnCancel(() -> calls.add(message.value() + " cancelled"));
    }

    private Publisher<?> failsOnce(Message<String> message) {
        boolean isFirst = calls.indexOf("b") == calls.size() - 1;
        return message.value().equals("b") && isFirst ? Mono.error(new IllegalStateException("away")) : Mono.empty();
    }

    private static Publisher<?> failsWithB(Message<String> message) {
        return message.value().equals("b") ? Mono.error(new IllegalStateException("poison")) : Mono.empty();
    }

    @Test
    void aHandlerThatFailsOnceIsCalledAgainAndLosesNeitherMessagesNorOrder() {
        StepVerifier.create(handled(OPTIONS, this::failsOnce))
                .then(() -> publish(1, "a", "b", "c", "d"))
                .then(() -> after(0))
                .then(() -> assertThat(calls).containsExactly("a", "b"))
                .then(() -> after(1))
                .then(this::stop)
                .verifyComplete();
        assertThat(calls).containsExactly("a", "b", "b", "c", "d");
        assertThat(missed).isEmpty();
    }

    @Test
    void byDefaultAPoisonMessageIsToldAfterTenAttemptsWithinAMinute() {
        long from = now;
        StepVerifier.create(handled(SubscriberOptions.defaults(), HandleTest::failsWithB))
                .then(() -> publish(1, "a", "b", "c"))
                .then(() -> {
                    while (!calls.contains("c")) {
                        now += SECOND / 20;
                        acknowledging.tick();
                    }
                })
                .expectNext("b java.lang.IllegalStateException: poison")
                .then(this::stop)
                .verifyComplete();
        assertThat(calls.stream().filter("b"::equals)).hasSize(10);
        assertThat(now - from).isBetween(10 * SECOND, 60 * SECOND);
        assertThat(missed).containsExactly(1L);
    }

    static List<Function<Message<String>, Publisher<?>>> wrong() {
        return List.of(
                message -> {
                    throw new IllegalStateException("x");
                },
                message -> {
                    throw new StackOverflowError("x");
                },
                message -> Mono.fromRunnable(() -> {
                    throw new NoClassDefFoundError("x");
                }),
                message -> Flux.just(1, 2).concatWith(Mono.error(new Exception("x"))),
                message -> null);
    }

    @ParameterizedTest
    @MethodSource("wrong")
    void whateverTheHandlerThrowsOrReturnsIsAFailureOfThatMessageOnly(Function<Message<String>, Publisher<?>> wrong) {
        StepVerifier.create(
                        handled(OPTIONS, message -> message.sequence() == 1 ? wrong.apply(message) : Flux.range(1, 9))
                                .map(told -> told.substring(0, 2)))
                .then(() -> publish(1, "a", "b"))
                .then(() -> after(1))
                .then(() -> after(1))
                .expectNext("a ")
                .then(this::stop)
                .verifyComplete();
        assertThat(calls).containsExactly("a", "a", "a", "b");
    }

    @Test
    void aHandlerThatHangsIsCancelledBeforeItIsCalledAgainAndToldInTheEnd() {
        StepVerifier.create(handled(OPTIONS, this::endless))
                .then(() -> publish(1, "a", "b"))
                .then(() -> after(10))
                .then(() -> assertThat(calls).containsExactly("a"))
                .then(() -> after(1))
                .then(() -> assertThat(calls).containsExactly("a", "a cancelled", "a"))
                .then(() -> List.of(10, 1, 10).forEach(this::after))
                .expectNext(
                        "a " + new TimeoutException("The handler did not complete within the acknowledgement timeout"))
                .then(() -> assertThat(calls).endsWith("a cancelled", "b"))
                .thenCancel()
                .verify();
    }

    @Test
    void aHandlerThatTookTooLongButWasDoneIsNotCalledAgain() {
        StepVerifier.create(handled(OPTIONS, this::endless))
                .then(() -> publish(1, "a", "b"))
                .then(() -> after(10))
                .then(() -> work.get(0).tryEmitEmpty())
                .then(() -> after(1))
                .then(() -> assertThat(calls).containsExactly("a", "b"))
                .thenCancel()
                .verify();
        assertThat(calls).containsExactly("a", "b", "b cancelled");
    }

    @Test
    void cancellingEndsTheHandlerAndWhatWaitsToBeGivenAgain() {
        Disposable running = handled(OPTIONS, this::endless).subscribe();
        publish(1, "a");
        running.dispose();
        Disposable waiting = handled(OPTIONS, HandleTest::failsWithB).subscribe();
        publish(2, "b");
        waiting.dispose();
        after(100);
        assertThat(calls).containsExactly("a", "a cancelled", "b");
        assertThat(acknowledging.hasSubscriptions()).isFalse();
    }

    @Test
    void whenTheNodeStopsAllThatWaitsIsHandledOrTold() {
        StepVerifier.create(handled(
                        OPTIONS, message -> "c".equals(message.value()) ? endless(message) : failsWithB(message)))
                .then(() -> publish(1, "a", "b", "b", "c"))
                .then(this::stop)
                .expectNext("b java.lang.IllegalStateException: poison", "b java.lang.IllegalStateException: poison")
                .then(() -> work.get(0).tryEmitEmpty())
                .verifyComplete();
        assertThat(calls).containsExactly("a", "b", "b", "c");
    }

    @Test
    void aHandlerThatFailsWithItsLastMessageAfterTheNodeStoppedIsTold() {
        StepVerifier.create(handled(OPTIONS, this::endless))
                .then(() -> publish(1, "a"))
                .then(this::stop)
                .then(() -> work.get(0).tryEmitError(new IllegalStateException("late")))
                .expectNext("a java.lang.IllegalStateException: late")
                .verifyComplete();
    }

    @Test
    void gapsAreToldInTheirPlace() {
        StepVerifier.create(handled(OPTIONS.withBuffer(1, Overflow.DROP_OLDEST), this::endless))
                .then(() -> publish(1, "a"))
                .then(() -> List.of(2, 3, 4).forEach(sequence -> publish(sequence, "m" + sequence)))
                .then(() -> work.get(0).tryEmitEmpty())
                .expectNext("OVERFLOW 2-3")
                .then(() -> assertThat(calls).containsExactly("a", "m4"))
                .thenCancel()
                .verify();
    }

    @Test
    void anOverflowThatEndsTheSubscriptionWaitsForTheHandler() {
        StepVerifier.create(handled(OPTIONS.withBuffer(1, Overflow.ERROR), this::endless))
                .then(() -> List.of(1, 2, 3).forEach(sequence -> publish(sequence, "m" + sequence)))
                .then(backlog::endGrace)
                .then(() -> work.get(0).tryEmitEmpty())
                .then(() -> work.get(1).tryEmitEmpty())
                .verifyError(SubscriberOverflowException.class);
        assertThat(calls).containsExactly("m1", "m2");
    }

    @Test
    void criticalMessagesPassAndTheirSequencesAreTheirOwn() {
        StepVerifier.create(handled(OPTIONS, HandleTest::failsWithB))
                .then(() -> publish(1, "b", "a"))
                .then(() -> publish(Priority.CRITICAL, 1, "c"))
                .then(() -> after(1))
                .then(() -> after(1))
                .expectNext("b java.lang.IllegalStateException: poison")
                .then(this::stop)
                .verifyComplete();
        assertThat(calls).containsExactly("b", "b", "b", "c", "a");
    }

    @Test
    void withMoreThanOneAtATimeOthersPassTheOneThatFailed() {
        StepVerifier.create(handled(OPTIONS.withMaxUnacknowledged(2), this::failsOnce))
                .then(() -> publish(1, "a", "b", "c", "d"))
                .then(() -> after(1))
                .thenCancel()
                .verify();
        assertThat(calls).containsExactly("a", "b", "c", "d", "b");
    }

    @Test
    void whoseFailuresNobodyTakesIsCalledForNoMore() {
        StepVerifier.create(
                        handled(
                                OPTIONS.withBackoff(Duration.ZERO, Duration.ZERO)
                                        .withMaxAttempts(1),
                                HandleTest::failsWithB),
                        1)
                .then(() -> publish(1, "b", "a", "b", "a"))
                .expectNextCount(1)
                .then(() -> assertThat(calls).containsExactly("b"))
                .thenRequest(1)
                .expectNextCount(1)
                .then(() -> assertThat(calls).containsExactly("b", "a", "b"))
                .thenCancel()
                .verify();
    }

    @Test
    void theHandlerHasTheContextOfWhoSubscribes() {
        channel.handle(message -> Mono.deferContextual(context -> {
                    calls.add(context.get("trace"));
                    return Mono.empty();
                }))
                .contextWrite(context -> context.put("trace", "7"))
                .subscribe();
        publish(1, "a");
        assertThat(calls).containsExactly("7");
    }

    @Test
    void optionsOutOfTheirBoundsAreRefused() {
        assertThatThrownBy(() -> channel.handle(null)).isInstanceOf(NullPointerException.class);
        assertThatThrownBy(() -> OPTIONS.withBuffer(0, Overflow.ERROR)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> OPTIONS.withBackoff(Duration.ofSeconds(2), Duration.ofSeconds(1))
                        .withMaxAttempts(3))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
