package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Thousands of publish calls at once, over real sockets. */
class ManyCallsTest extends LoopbackNodes {

    private static final int AT_ONCE = 8192;

    private final ConcurrentLinkedQueue<Integer> arrived = new ConcurrentLinkedQueue<>();

    private Topic<String> topicWithReader() {
        started(2);
        nodes.get(1)
                .topic("t", Codecs.utf8())
                .with(SubscriberOptions.defaults().withBuffer(1 << 20, Overflow.ERROR))
                .messages()
                .map(Message::value)
                .map(Integer::valueOf)
                .subscribe(arrived::add);
        Topic<String> topic = nodes.get(0).topic("t", Codecs.utf8());
        topic.publish("0").block(PATIENCE);
        return topic;
    }

    @Test
    void everyCallThatCompletesWhileTheNodeStopsHasArrivedAndEveryOtherFails() throws InterruptedException {
        Topic<String> topic = topicWithReader();
        Set<Integer> completed = ConcurrentHashMap.newKeySet();
        completed.add(0);
        AtomicBoolean stopped = new AtomicBoolean();
        CountDownLatch under = new CountDownLatch(3 * AT_ONCE);
        Mono<Void> calls = Flux.range(1, Integer.MAX_VALUE - 1)
                .takeWhile(i -> !stopped.get())
                .flatMap(
                        i -> topic.publish(String.valueOf(i))
                                .doOnSuccess(done -> {
                                    completed.add(i);
                                    under.countDown();
                                })
                                .onErrorResume(IllegalStateException.class, error -> {
                                    stopped.set(true);
                                    return Mono.empty();
                                }),
                        AT_ONCE)
                .then()
                .cache();
        Thread caller = new Thread(calls::subscribe);
        caller.start();
        assertThat(under.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        nodes.get(0).stop().block(PATIENCE);
        calls.block(PATIENCE);
        caller.join();
        nodes.get(1).stop().block(PATIENCE); // completes the reader behind what has arrived
        Set<Integer> seen = new HashSet<>(arrived);
        assertThat(seen).hasSameSizeAs(arrived);
        completed.removeAll(seen); // AssertJ would look for each of them among all
        assertThat(completed).as("calls that completed and did not arrive").isEmpty();
    }
}
