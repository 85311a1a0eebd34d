package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.transport.LaneScheduler;
import dev.grapevine.wire.Decoded;
import io.netty.buffer.ByteBuf;
import io.rsocket.Payload;
import java.util.List;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;

/**
 * The inbound half of a lane: decodes wire frames on arrival, and grants the peer credit as they are consumed.
 *
 * <p>At most {@code framesInFlight} wire frames are in flight or queued. Credit is replenished when three quarters of
 * it are consumed, so that the peer need not pause. It is also replenished after {@link LaneScheduler#GRANT_BYTES}
 * bytes, because the peer counts unacknowledged bytes as in flight.
 */
final class LaneReceiver implements CoreSubscriber<Payload> {

    /** A decoded wire frame whose credit has not been returned yet. */
    record Batch(LaneReceiver receiver, List<Frame> frames, int bytes) {

        /** Returns the credit first, so that it leaves in one socket write with a reply. */
        List<Frame> consume() {
            receiver.consumed(bytes);
            return frames;
        }
    }

    private final RSocketLink link;
    private final Lane lane;
    private final int threshold;
    private boolean isOpening;
    private int credit;
    private int consumed;
    private int consumedBytes;

    LaneReceiver(RSocketLink link, Lane lane, int framesInFlight) {
        this.link = link;
        this.lane = lane;
        this.isOpening = !link.dialled();
        this.credit = framesInFlight;
        this.threshold = Math.max(1, framesInFlight * 3 / 4);
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        // This demand is not sent to the peer: see the package comment.
        subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Payload payload) {
        try {
            if (isOpening) {
                isOpening = false;
                open(payload.data());
            } else if (credit == 0) {
                link.broken(RejectReason.MALFORMED_FRAME, "more frames on lane " + lane + " than were granted");
            } else {
                credit--;
                receive(payload.data());
            }
        } finally {
            payload.release();
        }
    }

    private void open(ByteBuf name) {
        if (name.readableBytes() != 1 || name.getByte(name.readerIndex()) != StreamIds.of(lane)) {
            link.broken(RejectReason.MALFORMED_FRAME, "lane " + lane + " opened with a wrong lane id");
        }
    }

    private void receive(ByteBuf data) {
        Decoded decoded;
        try {
            decoded = link.codec().decode(data);
        } catch (RuntimeException e) { // RSocket-Java would log it with a stack trace, and not count it
            link.broken(RejectReason.MALFORMED_FRAME, "lane " + lane + ": " + e.getMessage());
            return;
        }
        if (decoded.skipped() > 0) {
            link.skipped(RejectReason.UNKNOWN_FRAME, decoded.skipped() + " frames or rumors of unknown type");
        }
        int bytes = data.readableBytes();
        if (decoded.frames().isEmpty()) {
            consumed(bytes);
        } else {
            link.arrived(new Batch(this, decoded.frames(), bytes));
        }
    }

    /** Records that one wire frame was consumed. */
    private void consumed(int bytes) {
        consumed++;
        consumedBytes += bytes;
        grant();
    }

    /** Grants any credit that is due. While the socket is not writable, grants are coalesced. */
    void grant() {
        if ((consumed >= threshold || consumedBytes >= LaneScheduler.GRANT_BYTES) && link.isWritable()) {
            credit += consumed;
            link.grant(lane, consumed);
            consumed = 0;
            consumedBytes = 0;
        }
    }

    @Override
    public void onError(Throwable error) {
        link.laneFailed(lane, error);
    }

    @Override
    public void onComplete() {}
}
