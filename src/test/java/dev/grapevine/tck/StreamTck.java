package dev.grapevine.tck;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import java.lang.ref.WeakReference;
import java.util.function.LongConsumer;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;
import org.reactivestreams.tck.PublisherVerification;
import org.reactivestreams.tck.TestEnvironment;
import org.reactivestreams.tck.flow.support.Function;
import org.testng.annotations.Test;
import reactor.core.publisher.Flux;

/**
 * The rules of Reactive Streams for one stream of the public interface. What the rules leave open and the streams do not
 * promise is skipped by the kit itself: no stream of a state or a topic ever fails from the start.
 *
 * @param <T> type of the elements
 */
public abstract class StreamTck<T> extends PublisherVerification<T> {

    /** How long a signal may take on a busy machine, and for how long none must come where none may. */
    static final TestEnvironment ENVIRONMENT = new TestEnvironment(5_000, 50, 50);

    /** So many collections may pass before a subscriber is gone: seconds. */
    private static final int COLLECTIONS = 100;

    /** The rules, for a stream. */
    protected StreamTck() {
        super(ENVIRONMENT);
    }

    /** Ends once the subscriber was collected. The kit's own test sleeps as long as a busy machine may take for it. */
    @Override
    @Test
    public void required_spec313_cancelMustMakeThePublisherEventuallyDropAllReferencesToTheSubscriber()
            throws Throwable {
        activePublisherTest(3, false, publisher -> {
            WeakReference<?> subscriber = cancelled(publisher);
            for (int i = 0; i < COLLECTIONS && subscriber.get() != null; i++) {
                System.gc();
            }
            assertThat(subscriber.get()).isNull();
            ENVIRONMENT.verifyNoAsyncErrorsNoDelay();
        });
    }

    private static <T> WeakReference<?> cancelled(Publisher<T> publisher) throws InterruptedException {
        TestEnvironment.ManualSubscriber<T> subscriber = ENVIRONMENT.newManualSubscriber(publisher);
        subscriber.requestNextElement();
        subscriber.cancel();
        return new WeakReference<>(subscriber);
    }

    /** Scales the kit's repetitions, most of which start a node. */
    @Override
    public void stochasticTest(int runs, Function<Integer, Void> body) throws Throwable {
        super.stochasticTest(TestScale.size(5, runs), body);
    }

    /** Whether the stream can be empty, or give several subscribers the same elements. */
    protected boolean hasOptionalRules() {
        return true;
    }

    /** The kit skips an optional rule that does not hold, but only after its timeout. */
    @Override
    public void optionalActivePublisherTest(long elements, boolean mustComplete, PublisherTestRun<T> body)
            throws Throwable {
        if (!hasOptionalRules()) {
            notVerified("The stream is never empty, and its subscribers see different elements");
        }
        super.optionalActivePublisherTest(elements, mustComplete, body);
    }

    /** There is none: what a stream could fail with is an overflow, which takes elements first. */
    @Override
    public Publisher<T> createFailedPublisher() {
        return null;
    }

    /** A stream that replays what is, then changes as often as it was seen, then ends; never empty. */
    protected static <T> Publisher<T> fed(Flux<T> stream, long elements, LongConsumer feed, Runnable end) {
        return subscriber -> subscribe(stream, subscriber, elements, feed, end);
    }

    static <T> void subscribe(
            Flux<T> stream, Subscriber<? super T> subscriber, long elements, LongConsumer feed, Runnable end) {
        if (subscriber == null) {
            Publisher<T> foreign = stream; // nobody passes null the way that only Reactor's own subscribers go
            foreign.subscribe(null);
        } else {
            stream.subscribe(new FedSubscriber<>(subscriber, Math.max(1, elements), feed, end));
        }
    }
}
