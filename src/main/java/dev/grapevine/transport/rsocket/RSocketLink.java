package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.transport.LaneScheduler;
import dev.grapevine.transport.Link;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.wire.Hello;
import io.netty.buffer.ByteBuf;
import io.rsocket.frame.RequestNFrameCodec;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/** A link over one connection. Each of its four lanes is a bidirectional RSocket request-channel. */
final class RSocketLink implements Link {

    /** The maximum RSocket overhead per wire frame, in bytes. */
    static final int HEADER_ALLOWANCE = 16;

    private static final Logger LOG = LoggerFactory.getLogger(RSocketLink.class);

    private final PeerConnection connection;
    private final Hello remote;
    private final LinkLimits limits;
    private final SharedCodec codec;
    private final Map<Lane, LaneSender> senders = new EnumMap<>(Lane.class);
    private final Map<Lane, LaneReceiver> receivers = new EnumMap<>(Lane.class);
    private final Scheduler eventLoop;
    private final LaneScheduler scheduler;
    private final LongSupplier nanos;
    private final Set<Lane> open = EnumSet.noneOf(Lane.class);

    /** The lanes whose source has no outstanding request. */
    private final Set<Lane> ready = EnumSet.noneOf(Lane.class);

    /** The batches of all lanes. Credit bounds the buffer to {@code framesInFlight} per lane. */
    private final Sinks.Many<LaneReceiver.Batch> inbox =
            Sinks.unsafe().many().unicast().onBackpressureBuffer();

    private boolean pumping;

    /**
     * Creates a link whose lanes are not open yet.
     *
     * @param nanos a clock in nanoseconds
     */
    RSocketLink(
            PeerConnection connection,
            Hello remote,
            LinkLimits limits,
            SharedCodec codec,
            Scheduler eventLoop,
            LongSupplier nanos) {
        this.connection = connection;
        this.remote = remote;
        this.limits = limits;
        this.codec = codec;
        this.eventLoop = eventLoop;
        this.scheduler = new LaneScheduler(limits);
        this.nanos = nanos;
        boolean dialled = connection.dialled();
        for (Lane lane : StreamIds.LANES) {
            senders.put(lane, new LaneSender(this, lane, dialled));
            receivers.put(lane, new LaneReceiver(this, lane, limits.framesInFlight()));
        }
        connection.onWritable(this::writable);
        connection.end().then(this::ended);
    }

    LaneSender sender(Lane lane) {
        return Objects.requireNonNull(senders.get(lane));
    }

    LaneReceiver receiver(Lane lane) {
        return Objects.requireNonNull(receivers.get(lane));
    }

    SharedCodec codec() {
        return codec;
    }

    PeerConnection connection() {
        return connection;
    }

    @Override
    public Hello remote() {
        return remote;
    }

    @Override
    public long busyNanos() {
        return scheduler.busyNanos(nanos.getAsLong());
    }

    @Override
    public void onProgress(Runnable action) {
        connection.onProgress(action, nanos);
    }

    @Override
    public boolean dialled() {
        return connection.dialled();
    }

    @Override
    public Flux<List<Frame>> receive() {
        return inbox.asFlux()
                .subscribeOn(eventLoop)
                .map(LaneReceiver.Batch::consume)
                .onErrorComplete(RejectedExecutionException.class); // the transport is disposed
    }

    @Override
    public Mono<Void> send(Lane lane, Flux<List<Frame>> batches) {
        return sender(lane).send(batches);
    }

    @Override
    public Mono<LinkLoss> onClose() {
        return connection.end().closed();
    }

    @Override
    public void close() {
        connection.close(LinkLoss.LOCAL);
    }

    /** See {@link PeerConnection#onLoop}. */
    boolean onLoop(Runnable task) {
        return connection.onLoop(task);
    }

    boolean isWritable() {
        return connection.isWritable();
    }

    void arrived(LaneReceiver.Batch batch) {
        inbox.tryEmitNext(batch);
    }

    void grant(Lane lane, int frames) {
        int stream = StreamIds.of(lane);
        try {
            connection.sendFrame(stream, RequestNFrameCodec.encode(connection.alloc(), stream, frames));
        } catch (OutOfMemoryError e) {
            laneFailed(lane, e);
        }
    }

    void broken(RejectReason reason, String detail) {
        connection.abort(reason, detail);
    }

    void skipped(RejectReason reason, String detail) {
        connection.rejected(reason, detail);
    }

    /** Encodes a batch, and counts it as sent. Returns null if it exceeds the limits, which counts as a rejection. */
    @Nullable ByteBuf encode(Lane lane, List<Frame> batch) {
        ByteBuf encoded;
        try {
            encoded = codec.encode(batch, connection.alloc());
        } catch (IllegalArgumentException e) {
            skipped(RejectReason.OVERSIZED_FRAME, "not sent: " + e.getMessage());
            return null;
        }
        int bytes = encoded.readableBytes();
        if (bytes > limits.maxFrameBytes()) {
            encoded.release();
            skipped(
                    RejectReason.OVERSIZED_FRAME,
                    "not sent: a frame of " + bytes + " bytes, above the limit of " + limits.maxFrameBytes());
            return null;
        }
        scheduler.sent(lane, bytes, nanos.getAsLong());
        return encoded;
    }

    /**
     * Closes the link, which is useless without one of its lanes. The peer cannot end a lane, so on an open connection
     * the cause is local: a bug, or a lack of memory, which must not abort the current step and so stop the node.
     */
    void laneFailed(Lane lane, Throwable error) {
        if (connection.isOpen()) {
            LOG.error("Lane {} to {} failed: closing the link", lane, remote.member(), error);
            close();
        }
    }

    /** Resumes granting credit and sending when the socket becomes writable. */
    private void writable() {
        receivers.values().forEach(LaneReceiver::grant);
        pump();
    }

    /** Records that the source of a lane can be asked for its next batch. */
    void ready(Lane lane) {
        ready.add(lane);
        pump();
    }

    /** Requests batches from the lanes, in the scheduler's order, for as long as they can be sent. */
    private void pump() {
        if (pumping) {
            return; // reentrant call from a synchronous source; the outer loop continues
        }
        pumping = true;
        try {
            while (!ready.isEmpty() && isWritable()) {
                Lane next = scheduler.next(ready::contains, nanos.getAsLong());
                if (next == null) {
                    break;
                }
                ready.remove(next);
                sender(next).ask();
            }
        } finally {
            pumping = false;
        }
    }

    /**
     * Handles credit from the peer. The first grant is the initial window, and later ones acknowledge consumed frames.
     */
    void granted(Lane lane, long frames) {
        if (open.add(lane)) {
            scheduler.opened(lane, frames);
        } else {
            scheduler.taken(lane, frames, nanos.getAsLong());
        }
        pump();
    }

    private void ended() {
        inbox.tryEmitComplete();
        senders.values().forEach(LaneSender::end);
    }
}
