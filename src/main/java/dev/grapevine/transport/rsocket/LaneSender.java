package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.rsocket.Payload;
import io.rsocket.util.ByteBufPayload;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.SignalType;

/**
 * The outbound half of a lane: the publisher that RSocket subscribes to, and the subscriber of the batch source.
 *
 * <p>It requests one batch at a time, when the link's scheduler selects the lane. Batches are therefore encoded as late
 * as possible, and a source that accumulates frames until they are requested produces larger batches for a slower peer.
 *
 * <p>Confined to the event loop; a batch emitted on another thread is handed over to it.
 */
final class LaneSender extends Flux<Payload> implements Subscription {

    private final RSocketLink link;
    private final Lane lane;
    private boolean opening;
    private boolean ended;
    private @Nullable CoreSubscriber<? super Payload> rsocket;
    private @Nullable Batches batches;

    /**
     * Creates a sender.
     *
     * @param opening whether this side opens the lane, with a first payload that identifies it
     */
    LaneSender(RSocketLink link, Lane lane, boolean opening) {
        this.link = link;
        this.lane = lane;
        this.opening = opening;
    }

    /** See {@link dev.grapevine.transport.Link#send}. */
    Mono<Void> send(Flux<List<Frame>> source) {
        return Mono.create(sink -> {
            if (!link.onLoop(() -> start(source, sink))) {
                sink.success();
            }
        });
    }

    private void start(Flux<List<Frame>> source, MonoSink<Void> sink) {
        if (batches != null) {
            sink.error(new IllegalStateException("Lane " + lane + " of this link already has a publisher"));
        } else if (ended) {
            sink.success();
        } else {
            batches = new Batches(sink);
            sink.onDispose(batches);
            source.subscribe(batches);
        }
    }

    @Override
    public void subscribe(CoreSubscriber<? super Payload> subscriber) {
        rsocket = subscriber;
        subscriber.onSubscribe(this);
    }

    /** Receives credit from the peer, which {@link ProtocolGuard} has checked to be positive. */
    @Override
    public void request(long n) {
        long granted = n;
        if (opening && rsocket != null) {
            opening = false;
            granted--;
            rsocket.onNext(ByteBufPayload.create(Unpooled.wrappedBuffer(new byte[] {(byte) StreamIds.of(lane)})));
        }
        if (granted > 0) {
            link.granted(lane, granted);
        }
    }

    /** Called by RSocket-Java when it terminates the lane. */
    @Override
    public void cancel() {
        end();
        link.laneFailed(lane, new CancellationException("RSocket-Java could not send a payload"));
    }

    /** Stops sending, because the lane or link has closed. */
    void end() {
        ended = true;
        if (batches != null) {
            batches.finish();
        }
    }

    /** Requests one batch, which may arrive synchronously or later. */
    void ask() {
        if (batches != null) {
            batches.request(1);
        }
    }

    private void emit(List<Frame> batch) {
        try {
            ByteBuf encoded = ended ? null : link.encode(lane, batch);
            if (encoded != null) {
                Objects.requireNonNull(rsocket).onNext(ByteBufPayload.create(encoded));
            }
        } catch (OutOfMemoryError e) {
            link.laneFailed(lane, e);
        }
    }

    /** The subscriber of the batch source. */
    private final class Batches extends BaseSubscriber<List<Frame>> {

        private final MonoSink<Void> done;

        Batches(MonoSink<Void> done) {
            this.done = done;
        }

        void finish() {
            cancel();
            done.success();
        }

        @Override
        protected void hookOnSubscribe(Subscription subscription) {
            link.onLoop(() -> link.ready(lane));
        }

        @Override
        protected void hookOnNext(List<Frame> batch) {
            link.onLoop(() -> {
                emit(batch);
                link.ready(lane);
            });
        }

        @Override
        protected void hookOnError(Throwable error) {
            link.laneFailed(lane, error);
        }

        @Override
        protected void hookFinally(SignalType type) {
            done.success();
        }
    }
}
