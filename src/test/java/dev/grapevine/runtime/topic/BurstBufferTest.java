package dev.grapevine.runtime.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.scheduler.Schedulers;

/** The subscriber has a buffer of two messages, and its thread runs only when the test says so. */
@NullMarked
class BurstBufferTest {

    private static final Origin ORIGIN = new Origin(new MemberId(1, 1), 1);

    private final ManualBacklog clock = new ManualBacklog();
    private final Queue<Runnable> deliveryThread = new ArrayDeque<>();
    private final Recorder subscriber = new Recorder();
    private long missed;
    private long next = 1;

    private final TopicChannel<Bytes> channel = new TopicChannel<>(
            "t",
            Codecs.bytes(),
            false,
            new Nowhere(),
            new ReplayRegistry(new CommandQueue()),
            Schedulers.fromExecutor(deliveryThread::add),
            new AcknowledgeTimeouts(() -> 0),
            new GrapevineObserver() {
                @Override
                public void subscriberMissed(String topic, long count) {
                    missed += count;
                }
            },
            (topic, hasSubscribers) -> {},
            clock.backlog);

    @ParameterizedTest
    @EnumSource
    void aBurstWaitsForTheSubscribersThread(Overflow overflow) {
        subscribe(overflow, Long.MAX_VALUE);

        publish(1);
        publish(3);
        offer(MessageBatch.gap(ORIGIN, next, next++, Gap.Reason.LOST));
        publish(2);
        clock.advance(450);

        assertThat(deliver()).isEqualTo("1 2 3 4 LOST:5-5 6 7");
        assertThat(missed).isZero();
        clock.advance(50);
        assertThat(clock.backlog.needsTicks()).isFalse();
    }

    @Test
    void aSubscriberThatRequestsOneAtATimeReceivesTheWholeBurst() {
        subscribe(Overflow.ERROR, 1);
        publish(1);
        assertThat(deliver()).isEqualTo("1");

        publish(100);

        for (int sequence = 2; sequence <= 101; sequence++) {
            subscriber.request(1);
            assertThat(deliver()).isEqualTo(String.valueOf(sequence));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "DROP_OLDEST, OVERFLOW:2-5 6 7",
        "DROP_NEWEST, 2 3 OVERFLOW:4-7",
        "ERROR, 2 3 SubscriberOverflowException"
    })
    void aSubscriberThatLagsOverflowsAsItChose(Overflow overflow, String expected) {
        subscribe(overflow, 1);
        publish(4);
        publish(3);
        assertThat(deliver()).isEqualTo("1");

        clock.advance(500);

        assertThat(missed).isEqualTo(4);
        subscriber.request(Long.MAX_VALUE);
        assertThat(deliver()).isEqualTo(expected);
    }

    @Test
    void aLaggingSubscriberHasOnlyItsBufferUntilItHasCaughtUp() {
        subscribe(Overflow.DROP_OLDEST, 3);
        publish(4);
        clock.endGrace();
        assertThat(deliver()).isEqualTo("OVERFLOW:1-2 3 4");

        publish(4);
        subscriber.request(Long.MAX_VALUE);
        assertThat(deliver()).isEqualTo("OVERFLOW:5-6 7 8");

        publish(4);
        assertThat(deliver()).isEqualTo("9 10 11 12");
    }

    @Test
    void aSubscriberThatIsSlowWithEachMessageGetsOnlyTheLatestOfABurst() {
        subscribe(Overflow.DROP_OLDEST, Long.MAX_VALUE);
        subscriber.millisPerMessage = 10;

        publish(20);
        assertThat(deliver()).isEqualTo("1 2 3 OVERFLOW:4-18 19 20");
        publish(20);
        assertThat(deliver()).isEqualTo("OVERFLOW:21-38 39 40");
        clock.advance(50);
        assertThat(missed).isEqualTo(33);

        subscriber.millisPerMessage = 0;
        publish(1);
        assertThat(deliver()).isEqualTo("41");
        publish(4);
        assertThat(deliver()).isEqualTo("42 43 44 45");
    }

    @Test
    void aSubscriberThatHasNeverRequestedOverflowsImmediately() {
        subscribe(Overflow.DROP_OLDEST, 0);

        publish(5);

        assertThat(missed).isEqualTo(3);
    }

    @Test
    void aPauseOfTheProcessDoesNotCountAsLag() {
        subscribe(Overflow.ERROR, Long.MAX_VALUE);
        publish(4);

        clock.pause(5_000);

        assertThat(deliver()).isEqualTo("1 2 3 4");
    }

    @Test
    void aBurstTakesAtMostHalfOfTheBacklogsSize() {
        subscribe(Overflow.DROP_OLDEST, Long.MAX_VALUE);
        Bytes payload = Bytes.wrap(new byte[32 << 10]);
        int limit = ManualBacklog.BUDGET / 2 / payload.length();

        publish(limit - 100, payload);
        assertThat(missed).isZero();

        publish(100, payload);
        assertThat(missed).isEqualTo(limit - 2);
    }

    private void subscribe(Overflow overflow, long demand) {
        channel.with(SubscriberOptions.defaults().withBuffer(2, overflow))
                .deliveries()
                .subscribe(subscriber);
        if (demand > 0) {
            subscriber.request(demand);
        }
    }

    private void publish(int count) {
        publish(count, Bytes.EMPTY);
    }

    private void publish(int count, Bytes payload) {
        offer(MessageBatch.messages(ORIGIN, next, Collections.nCopies(count, payload)));
        next += count;
    }

    private void offer(MessageBatch batch) {
        channel.offer(Priority.NORMAL, batch, DrainSubscription::wake);
    }

    /** Runs the subscriber's thread, and returns the signals since the last time. */
    private String deliver() {
        while (!deliveryThread.isEmpty()) {
            deliveryThread.remove().run();
        }
        String signals = String.join(" ", subscriber.signals);
        subscriber.signals.clear();
        return signals;
    }

    private final class Recorder extends BaseSubscriber<Delivery<Bytes>> {
        private final List<String> signals = new ArrayList<>();
        private long millisPerMessage;

        @Override
        protected void hookOnSubscribe(Subscription subscription) {}

        @Override
        protected void hookOnNext(Delivery<Bytes> delivery) {
            clock.elapse(millisPerMessage);
            signals.add(
                    delivery instanceof Gap<Bytes> gap
                            ? gap.reason() + ":" + gap.from() + "-" + gap.to()
                            : String.valueOf(((Message<Bytes>) delivery).sequence()));
        }

        @Override
        protected void hookOnError(Throwable error) {
            signals.add(error.getClass().getSimpleName());
        }
    }
}
