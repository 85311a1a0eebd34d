package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Slow subscribers on real delivery threads, which the simulator does not have. */
@NullMarked
@Tag("ci")
@Tag("real-time")
class SlowSubscribersTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final Grapevine node =
            Grapevine.builder("slow").name("one").bind("127.0.0.1:0").build();
    private final Topic<String> topic = node.topic("t", Codecs.utf8());

    @AfterEach
    void stop() {
        node.stop().block(TIMEOUT);
    }

    private void publish(int messages) {
        node.start()
                .then(topic.publishAll(Flux.range(0, messages).map(String::valueOf)))
                .block(TIMEOUT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void moreBlockingSubscribersThanThreadsTakeTurns(boolean handle) throws InterruptedException {
        int subscribers = 40;
        CountDownLatch served = new CountDownLatch(subscribers);
        AtomicLong furthest = new AtomicLong();
        Consumer<Message<String>> work = message -> {
            if (served.getCount() > 0) {
                furthest.accumulateAndGet(message.sequence(), Math::max);
                LockSupport.parkNanos(20_000_000);
            }
            if (message.sequence() == 3) {
                served.countDown();
            }
        };
        for (int i = 0; i < subscribers; i++) {
            if (handle) {
                topic.handle(message -> Mono.fromRunnable(() -> work.accept(message)))
                        .subscribe();
            } else {
                topic.messages().subscribe(work);
            }
        }

        node.start()
                .then(Flux.range(0, 300).flatMap(i -> topic.publish("m"), 300).then())
                .block(TIMEOUT);

        assertThat(served.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        assertThat(furthest).hasValueLessThan(150);
    }

    @Test
    void aStopWaitsForAnAsynchronousHandler() {
        AtomicInteger handled = new AtomicInteger();
        topic.handle(message -> Mono.delay(Duration.ofMillis(150))
                        .doOnNext(done -> handled.incrementAndGet())
                        .then())
                .subscribe();
        publish(3);

        stop();

        assertThat(handled).hasValue(3);
    }

    @Test
    @Tag("full")
    void aStopWarnsOfMessagesThatSubscribersHaveNotTaken() {
        topic.messages().concatMap(message -> Mono.never()).subscribe();
        publish(10);

        assertThat(LogLines.of("dev.grapevine.runtime.node.NodeShutdown", this::stop))
                .anyMatch(line -> line.matches("slow/one: stopped in .* may be lost: 9 messages not yet consumed"));
    }

    @Test
    void aStopWarnsOfAnUnfinishedHandler() {
        Grapevine hasty = Grapevine.builder("hasty")
                .bind("127.0.0.1:0")
                .drainTimeout(Duration.ZERO)
                .build();
        Topic<String> stuck = hasty.topic("t", Codecs.utf8());
        stuck.handle(message -> Mono.never()).subscribe();
        hasty.start().then(stuck.publish("m")).block(TIMEOUT);

        assertThat(LogLines.of("dev.grapevine.runtime.node.NodeShutdown", hasty::close))
                .anyMatch(line -> line.contains("unfinished handlers"));
    }

    @Test
    void aStopWaitsForABlockingSubscriberThatMakesProgress() {
        AtomicInteger handled = new AtomicInteger();
        topic.messages().subscribe(message -> {
            LockSupport.parkNanos(30_000_000);
            handled.incrementAndGet();
        });
        publish(100);

        stop();

        assertThat(handled).hasValue(100);
    }

    @Test
    void theDrainDoesNotWaitForAHandlerThatWaitsForTheStop() {
        CompletableFuture<?> handling =
                topic.handle(message -> node.stop()).then().toFuture();

        node.start().then(topic.publish("stop")).block(TIMEOUT);

        assertThat(handling).succeedsWithin(TIMEOUT.dividedBy(2));
    }
}
