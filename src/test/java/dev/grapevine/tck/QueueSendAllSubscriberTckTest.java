package dev.grapevine.tck;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.WorkQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;
import org.reactivestreams.tck.SubscriberBlackboxVerification;
import org.testng.annotations.AfterClass;
import org.testng.annotations.BeforeClass;
import org.testng.annotations.Test;
import reactor.core.publisher.Mono;

/** The subscriber with which {@code WorkQueue.sendAll()} consumes its source. */
@Test
public class QueueSendAllSubscriberTckTest extends SubscriberBlackboxVerification<String> {

    private final Grapevine node = Grapevine.builder("tck").bind("127.0.0.1:0").build();
    private final WorkQueue<String> queue = node.queue("q", Codecs.utf8());

    public QueueSendAllSubscriberTckTest() {
        super(StreamTck.ENVIRONMENT);
    }

    @BeforeClass
    public void start() {
        node.start().then(queue.work(job -> Mono.empty())).block(NodeTck.PATIENCE);
    }

    @AfterClass
    public void stop() {
        node.stop().block(NodeTck.PATIENCE);
    }

    @Override
    @SuppressWarnings("unchecked") // a subscriber of a supertype accepts strings
    public Subscriber<String> createSubscriber() {
        CompletableFuture<Subscriber<String>> subscribed = new CompletableFuture<>();
        Publisher<String> source = subscriber -> subscribed.complete((Subscriber<String>) subscriber);
        queue.sendAll(source).onErrorComplete().subscribe();
        return subscribed.orTimeout(30, TimeUnit.SECONDS).join();
    }

    @Override
    public String createElement(int element) {
        return "v" + element;
    }
}
