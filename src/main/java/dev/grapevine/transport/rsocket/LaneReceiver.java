package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.transport.LaneScheduler;
import dev.grapevine.wire.Decoded;
import dev.grapevine.wire.MalformedFrameException;
import io.netty.buffer.ByteBuf;
import io.rsocket.Payload;
import java.util.ArrayDeque;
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

    private final RSocketLink link;
    private final Lane lane;
    private final int threshold;
    private int credit;
    private int consumed;
    private int consumedBytes;
    private final ArrayDeque<Integer> lengths = new ArrayDeque<>();

    LaneReceiver(RSocketLink link, Lane lane, int framesInFlight) {
        this.link = link;
        this.lane = lane;
        this.credit = framesInFlight;
        this.threshold = Math.max(1, framesInFlight * 3 / 4);
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        // This demand is not sent to the peer: see PeerConnection.
        subscription.request(Long.MAX_VALUE);
    }

    /** Receives the payload of the request that opens the lane. */
    @Override
    public void onNext(Payload payload) {
        try {
            open(payload.data());
        } finally {
            payload.release();
        }
    }

    /** Receives a PAYLOAD frame of the open lane. */
    void receive(RSocketFrame frame) {
        try {
            if (credit == 0) {
                link.broken(RejectReason.MALFORMED_FRAME, "more frames on lane " + lane + " than were granted");
            } else {
                credit--;
                lengths.add(frame.bytes.length - RSocketFrame.HEADER_BYTES);
                decode(frame);
            }
        } catch (MalformedFrameException e) {
            link.broken(RejectReason.MALFORMED_FRAME, "lane " + lane + ": " + e.getMessage());
        }
    }

    private void open(ByteBuf name) {
        if (name.readableBytes() != 1 || name.getByte(name.readerIndex()) != StreamIds.of(lane)) {
            link.broken(RejectReason.MALFORMED_FRAME, "lane " + lane + " opened with a wrong lane id");
        }
    }

    private void decode(RSocketFrame frame) {
        Decoded decoded = link.codec().decode(frame);
        if (decoded.skipped() > 0) {
            link.skipped(RejectReason.UNKNOWN_FRAME, decoded.skipped() + " frames or rumors of unknown type");
        }
        List<Frame> frames = decoded.frames();
        if (frames.isEmpty()) {
            consumed();
        } else {
            link.arrived(lane, frames);
        }
    }

    /** Records that one wire frame was consumed. */
    void consumed() {
        consumed++;
        consumedBytes += lengths.remove();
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

    /**
     * Treats an error as the end of the lane. It means that the connection has closed, which {@link RSocketLink}
     * observes itself.
     */
    @Override
    public void onError(Throwable error) {
        onComplete();
    }

    @Override
    public void onComplete() {
        link.laneEnded(lane);
    }
}
