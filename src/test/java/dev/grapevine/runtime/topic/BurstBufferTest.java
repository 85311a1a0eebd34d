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

/** The subscriber's thread runs only when the test says so. */
@NullMarked
class BurstBufferTest {

    /** The smallest buffer that is extended with every strategy. */
    private static final int BUFFER = 17;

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
        publish(30);
        offer(MessageBatch.gap(ORIGIN, next, next++, Gap.Reason.LOST));
        publish(2);
        clock.advance(450);

        assertThat(deliver()).isEqualTo("1..31 LOST:32-32 33..34");
        assertThat(missed).isZero();
        clock.advance(50);
        assertThat(clock.backlog.needsTicks()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "1, DROP_OLDEST, OVERFLOW:1-39 40",
        "16, DROP_OLDEST, OVERFLOW:1-24 25..40",
        "1, DROP_NEWEST, 1 OVERFLOW:2-40",
        "16, DROP_NEWEST, 1..16 OVERFLOW:17-40"
    })
    void aDroppingBufferOfUpTo16IsNeverExtended(int buffer, Overflow overflow, String expected) {
        subscribe(buffer, overflow, Long.MAX_VALUE);

        publish(40);

        assertThat(missed).isEqualTo(40 - buffer);
        assertThat(deliver()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"17, DROP_OLDEST", "17, DROP_NEWEST", "1, ERROR", "16, ERROR", "17, ERROR"})
    void anyOtherBufferDeliversABurstThatIsWorkedOffInHalfASecond(int buffer, Overflow overflow) {
        subscribe(buffer, overflow, Long.MAX_VALUE);
        subscriber.onDelivery = () -> clock.elapse(10);

        publish(40);

        assertThat(deliver()).isEqualTo("1..40");
        assertThat(missed).isZero();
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
        "DROP_OLDEST, OVERFLOW:2-5 6..22",
        "DROP_NEWEST, 2..18 OVERFLOW:19-22",
        "ERROR, 2..18 SubscriberOverflowException"
    })
    void aSubscriberThatLagsOverflowsAsItChose(Overflow overflow, String expected) {
        subscribe(overflow, 1);
        publish(19);
        publish(3);
        assertThat(deliver()).isEqualTo("1");

        clock.advance(500);

        assertThat(missed).isEqualTo(4);
        subscriber.request(Long.MAX_VALUE);
        assertThat(deliver()).isEqualTo(expected);
    }

    @Test
    void aLaggingSubscriberHasOnlyItsBufferUntilItHasCaughtUp() {
        subscribe(Overflow.DROP_OLDEST, BUFFER + 1);
        publish(19);
        clock.endGrace();
        assertThat(deliver()).isEqualTo("OVERFLOW:1-2 3..19");

        publish(19);
        subscriber.request(Long.MAX_VALUE);
        assertThat(deliver()).isEqualTo("OVERFLOW:20-21 22..38");

        publish(19);
        assertThat(deliver()).isEqualTo("39..57");
    }

    @Test
    void aSlowSubscriberTakesAtMostOneBufferOfABurstAtATime() {
        subscribe(Overflow.DROP_OLDEST, Long.MAX_VALUE);
        subscriber.onDelivery = () -> clock.advance(50);

        publish(100);

        assertThat(deliver()).isEqualTo("1..17 OVERFLOW:18-83 84..100");
        assertThat(missed).isEqualTo(66);
    }

    @Test
    void aSubscriberThatHasNeverRequestedOverflowsImmediately() {
        subscribe(Overflow.DROP_OLDEST, 0);

        publish(BUFFER + 3);

        assertThat(missed).isEqualTo(3);
    }

    @Test
    void aPauseOfTheProcessDoesNotCountAsLag() {
        subscribe(Overflow.ERROR, Long.MAX_VALUE);
        publish(19);

        clock.pause(5_000);

        assertThat(deliver()).isEqualTo("1..19");
    }

    @Test
    void aBurstTakesAtMostHalfOfTheBacklogsSize() {
        subscribe(Overflow.DROP_OLDEST, Long.MAX_VALUE);
        Bytes payload = Bytes.wrap(new byte[32 << 10]);
        int limit = ManualBacklog.BUDGET / 2 / payload.length();

        publish(limit - 100, payload);
        assertThat(missed).isZero();

        publish(100, payload);
        assertThat(missed).isEqualTo(limit - BUFFER);
    }

    private void subscribe(Overflow overflow, long demand) {
        subscribe(BUFFER, overflow, demand);
    }

    private void subscribe(int buffer, Overflow overflow, long demand) {
        channel.with(SubscriberOptions.defaults().withBuffer(buffer, overflow))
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

    /** Runs the subscriber's thread, and returns the signals since the last time, with consecutive messages as a range. */
    private String deliver() {
        while (!deliveryThread.isEmpty()) {
            deliveryThread.remove().run();
        }
        String signals = String.join(" ", subscriber.signals);
        subscriber.signals.clear();
        return signals;
    }

    private static final class Recorder extends BaseSubscriber<Delivery<Bytes>> {
        private final List<String> signals = new ArrayList<>();
        private Runnable onDelivery = () -> {};
        private long first;
        private long last;

        @Override
        protected void hookOnSubscribe(Subscription subscription) {}

        @Override
        protected void hookOnNext(Delivery<Bytes> delivery) {
            onDelivery.run();
            if (delivery instanceof Gap<Bytes> gap) {
                signals.add(gap.reason() + ":" + gap.from() + "-" + gap.to());
                return;
            }
            long sequence = ((Message<Bytes>) delivery).sequence();
            if (sequence == last + 1 && !signals.isEmpty()) {
                signals.set(signals.size() - 1, first + ".." + sequence);
            } else {
                first = sequence;
                signals.add(String.valueOf(sequence));
            }
            last = sequence;
        }

        @Override
        protected void hookOnError(Throwable error) {
            signals.add(error.getClass().getSimpleName());
        }
    }
}
