package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Operators;

/**
 * Merges the inbound batches of a link's lanes for its single subscriber.
 *
 * <p>With demand, a batch is emitted immediately. Without demand, it is queued and the peer's credit is withheld, so at
 * most {@code framesInFlight} batches are queued per lane. When demand resumes, the control and critical lanes drain
 * first and the other lanes alternate.
 *
 * <p>Signals are emitted on the event loop; demand may come from any thread.
 */
final class LaneMerger extends Flux<List<Frame>> implements Subscription {

    private final Map<Lane, Queue<List<Frame>>> waiting = new EnumMap<>(Lane.class);
    private final RSocketLink link;
    private final Consumer<Lane> consumed;
    private @Nullable CoreSubscriber<? super List<Frame>> consumer;
    private long demand;
    private int size;
    private boolean dataFirst;
    private boolean draining;
    private boolean cancelled;
    private boolean completed;

    LaneMerger(RSocketLink link, Consumer<Lane> consumed) {
        this.link = link;
        this.consumed = consumed;
        StreamIds.LANES.forEach(lane -> waiting.put(lane, new ArrayDeque<>()));
    }

    @Override
    public void subscribe(CoreSubscriber<? super List<Frame>> subscriber) {
        if (!link.onLoop(() -> accept(subscriber))) {
            Operators.complete(subscriber);
        }
    }

    private void accept(CoreSubscriber<? super List<Frame>> subscriber) {
        if (consumer != null) {
            Operators.error(subscriber, new IllegalStateException("Link.receive() allows only one subscriber"));
        } else if (completed) {
            Operators.complete(subscriber);
        } else {
            consumer = subscriber;
            subscriber.onSubscribe(this);
        }
    }

    void offer(Lane lane, List<Frame> frames) {
        if (completed || cancelled) {
            return;
        }
        if (size == 0 && demand > 0 && !draining && consumer != null) {
            emit(consumer, lane, frames);
            return;
        }
        waiting(lane).add(frames);
        size++;
        drain();
    }

    /** Completes the stream when the link closes, and drops any queued batches. */
    void complete() {
        if (completed) {
            return;
        }
        completed = true;
        clear();
        if (consumer != null && !cancelled) {
            consumer.onComplete();
        }
    }

    @Override
    public void request(long n) {
        link.onLoop(() -> requested(n));
    }

    private void requested(long n) {
        if (n > 0) {
            demand = Operators.addCap(demand, n);
            drain();
        } else if (consumer != null && !completed && !cancelled) {
            completed = true;
            clear();
            consumer.onError(Exceptions.nullOrNegativeRequestException(n));
        }
    }

    /** Stops consuming, so that the peer gets no more credit. */
    @Override
    public void cancel() {
        link.onLoop(() -> {
            cancelled = true;
            clear();
        });
    }

    private void drain() {
        if (draining || consumer == null) {
            return;
        }
        draining = true;
        try {
            while (demand > 0 && size > 0) {
                Lane lane = choose();
                List<Frame> frames = waiting(lane).remove();
                size--;
                emit(consumer, lane, frames);
            }
        } finally {
            draining = false;
        }
    }

    private void emit(CoreSubscriber<? super List<Frame>> subscriber, Lane lane, List<Frame> frames) {
        if (demand != Long.MAX_VALUE) {
            demand--;
        }
        consumed.accept(lane); // first, so that credit leaves in one socket write with a reply
        subscriber.onNext(frames);
    }

    private Lane choose() {
        if (!waiting(Lane.CONTROL).isEmpty()) {
            return Lane.CONTROL;
        }
        if (!waiting(Lane.CRITICAL).isEmpty()) {
            return Lane.CRITICAL;
        }
        dataFirst = !dataFirst;
        boolean data =
                dataFirst ? !waiting(Lane.DATA).isEmpty() : waiting(Lane.BULK).isEmpty();
        return data ? Lane.DATA : Lane.BULK;
    }

    private Queue<List<Frame>> waiting(Lane lane) {
        return Objects.requireNonNull(waiting.get(lane));
    }

    private void clear() {
        waiting.values().forEach(Queue::clear);
        size = 0;
    }
}
