package dev.grapevine.simulation.network;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.transport.LaneScheduler;
import dev.grapevine.wire.Hello;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;

/**
 * One side of a simulated connection. As over TCP, each lane is FIFO and lossless, unless loss, duplication or
 * reordering is injected. Segments that hit a partition are held until it heals, or lost if either side closes the
 * connection.
 */
public final class ConnectionEnd {

    /** The size of an RSocket frame without a payload. */
    private static final int EMPTY_FRAME_BYTES = 13;

    private final SimulatedNetwork network;
    private final SimulatedHost host;
    private final HostProcess process;
    private final Scheduler thread;
    private final Hello remote;
    private final boolean dialled;
    private final Map<Lane, Long> lastArrival = new EnumMap<>(Lane.class);

    /** The wire frames consumed on each lane since its last grant of credits. */
    private final Map<Lane, Integer> consumedFrames = new EnumMap<>(Lane.class);

    private final Map<Lane, Integer> consumedBytes = new EnumMap<>(Lane.class);

    /** The sizes of the wire frames that the peer has yet to receive, in the order of sending. */
    private final Map<Lane, Deque<Integer>> sizesInFlight = new EnumMap<>(Lane.class);

    /** When this side finishes transmitting the segments sent so far, in virtual nanoseconds. */
    private long busyUntil;

    private final Deque<Segment> heldByPartition = new ArrayDeque<>();
    private final Deque<Segment> awaitingListener = new ArrayDeque<>();
    private @Nullable ConnectionEnd peer;
    private @Nullable ConnectionListener listener;
    private @Nullable Disposable silenceTimer;
    private @Nullable LinkLoss closeCause;
    private @Nullable SendBuffer sendBuffer;
    private boolean forgotten;
    private Runnable progress = () -> {};
    private long progressAt;

    ConnectionEnd(SimulatedNetwork network, SimulatedHost host, Hello remote, boolean dialled) {
        this.network = network;
        this.host = host;
        this.process = host.process();
        this.thread = host.thread();
        this.remote = remote;
        this.dialled = dialled;
    }

    static void join(ConnectionEnd one, ConnectionEnd other) {
        one.peer = other;
        other.peer = one;
    }

    public Hello remote() {
        return remote;
    }

    public boolean dialled() {
        return dialled;
    }

    SimulatedHost host() {
        return host;
    }

    boolean isOpen() {
        return closeCause == null;
    }

    /** Sets the listener, and replays the segments that have already arrived. */
    public void listen(ConnectionListener newListener) {
        listener = newListener;
        for (Segment segment = awaitingListener.poll(); segment != null; segment = awaitingListener.poll()) {
            deliver(segment);
        }
        if (closeCause != null) {
            newListener.closed(closeCause);
        }
    }

    /**
     * Sends one wire frame. The caller must respect the window that the peer granted.
     *
     * @return the frame's size in bytes
     */
    public int send(Lane lane, List<Frame> frames) {
        int bytes = 0;
        for (Frame frame : frames) {
            bytes += frame.size();
        }
        if (closeCause == null) {
            if (peer != null) {
                network.conditions().sent(host.index(), peer.host.index(), bytes);
            }
            List<Frame> carried = network.carried(this, lane, frames);
            if (peer != null) {
                carried = network.writeCorruptor().given(peer.host.index(), carried);
            }
            sizesInFlight(lane).add(bytes);
            transmit(new Batch(lane, carried, bytes, true));
            if (!carried.isEmpty() && network.conditions().duplicates()) {
                transmit(new Batch(lane, carried, bytes, false));
            }
        }
        return bytes;
    }

    /** Records that the node consumed a wire frame. Credits are returned to the peer in batches. */
    public void consumed(Lane lane, int bytes) {
        int credits = consumedFrames.merge(lane, 1, Integer::sum);
        int creditBytes = consumedBytes.merge(lane, bytes, Integer::sum);
        boolean due = credits >= Math.max(1, network.limits().framesInFlight() / 2)
                || creditBytes >= LaneScheduler.GRANT_BYTES;
        if (closeCause == null && due) {
            consumedFrames.put(lane, 0);
            consumedBytes.put(lane, 0);
            transmit(new Grant(lane, credits));
        }
    }

    public void close() {
        end(LinkLoss.LOCAL);
    }

    /** Discards all further segments in both directions, including a close. */
    public void forget() {
        forgotten = true;
        peer().forgotten = true;
    }

    /** Closes the connection as the operating system does when the process is killed. */
    void crashed() {
        if (closeCause == null) {
            closeCause = LinkLoss.LOCAL;
            transmit(new Close());
        }
    }

    private void end(LinkLoss cause) {
        if (closeCause != null) {
            return;
        }
        closeCause = cause;
        if (silenceTimer != null) {
            silenceTimer.dispose();
        }
        host.ends().remove(this);
        heldByPartition.clear();
        if (cause != LinkLoss.LOST) {
            transmit(new Close());
        }
        if (listener != null) {
            listener.closed(cause);
        }
    }

    private ConnectionEnd peer() {
        if (peer == null) {
            throw new IllegalStateException("The connection has no peer yet");
        }
        return peer;
    }

    private SendBuffer sendBuffer() {
        if (sendBuffer == null) {
            sendBuffer = new SendBuffer(network, host, peer());
        }
        return sendBuffer;
    }

    private void transmit(Segment segment) {
        sendBuffer().write(segment.bytes(), () -> propagate(segment));
    }

    private void propagate(Segment segment) {
        ConnectionEnd target = peer();
        long now = network.nanos();
        long start = Math.max(now, busyUntil);
        busyUntil = start + network.conditions().onTheWire(segment.bytes());
        for (long at = Math.max(start, now + LaneScheduler.PROGRESS_NANOS);
                at < busyUntil && segment.bytes() > SendBuffer.PACKET_BYTES;
                at += LaneScheduler.PROGRESS_NANOS) {
            target.receivePart(at);
        }
        long arrival = busyUntil + network.latency(host, target.host);
        if (segment instanceof Batch && network.conditions().reorders()) {
            arrival += network.conditions().draw() * 4;
        } else {
            arrival = segment.inOrderAfter(lastArrival, arrival);
        }
        network.post(target.thread, arrival - now, () -> target.arrive(segment));
    }

    void onProgress(Runnable action) {
        progress = action;
    }

    /** Receives and acknowledges part of a segment, which leaves the peer at the given time. */
    void receivePart(long sentAt) {
        if (sentAt - progressAt >= LaneScheduler.PROGRESS_NANOS) {
            progressAt = sentAt;
            afterDelay(sentAt, () -> {
                progress.run();
                sendBuffer().write(EMPTY_FRAME_BYTES, () -> peer().afterDelay(network.nanos(), peer().progress));
            });
        }
    }

    private void afterDelay(long sentAt, Runnable arrived) {
        network.post(
                thread,
                sentAt
                        - network.nanos()
                        + peer().host.link().delay()
                        + host.link().delay(),
                () -> {
                    if (isOpen() && !forgotten && !network.isBlocked(peer().host, host)) {
                        arrived.run();
                    }
                });
    }

    private void arrive(Segment segment) {
        if (closeCause != null || forgotten) {
            return;
        }
        if (!heldByPartition.isEmpty() || network.isBlocked(peer().host, host)) {
            heldByPartition.add(segment);
        } else if (listener == null && !(segment instanceof Close)) {
            awaitingListener.add(segment);
        } else {
            deliver(segment);
        }
    }

    private void deliver(Segment segment) {
        if (segment instanceof Close) {
            end(LinkLoss.LOST);
        } else if (listener != null && segment instanceof Grant grant) {
            listener.granted(grant.lane(), grant.frames());
        } else if (listener != null && segment instanceof Batch batch) {
            // A credit stands for the sender's oldest batch. If reordering credited another, the link could stall.
            int bytes = batch.granted() ? peer().sizesInFlight(batch.lane()).remove() : batch.bytes();
            if (!batch.frames().isEmpty()) {
                listener.batch(batch.lane(), batch.frames(), bytes, batch.granted());
            } else {
                consumed(batch.lane(), bytes); // all frames were lost, but the batch used a credit
            }
        }
    }

    private Deque<Integer> sizesInFlight(Lane lane) {
        return sizesInFlight.computeIfAbsent(lane, unused -> new ArrayDeque<>());
    }

    /** Reacts to a change on the path from the peer: a partition, a stall or a heal. */
    void pathChanged() {
        if (closeCause != null) {
            return;
        }
        if (network.isRejected(peer().host, host)) {
            network.post(thread, network.conditions().draw(), () -> end(LinkLoss.LOST));
            return;
        }
        boolean blocked = network.isBlocked(peer().host, host);
        if (!blocked && !heldByPartition.isEmpty()) {
            network.post(thread, network.conditions().draw(), this::releaseHeld);
        }
        boolean receivesKeepAlives = !blocked
                && !forgotten
                && !peer().process.isStalled()
                && !peer().sendBuffer().isStuck();
        if (receivesKeepAlives && silenceTimer != null) {
            silenceTimer.dispose();
            silenceTimer = null;
        } else if (!receivesKeepAlives && silenceTimer == null) {
            long sinceKeepAlive = network.conditions().within(network.limits().keepAliveInterval());
            long left = network.limits().silenceTimeout().toNanos() - sinceKeepAlive;
            silenceTimer = network.post(thread, left, () -> end(LinkLoss.SILENT));
        }
    }

    private void releaseHeld() {
        if (network.isBlocked(peer().host, host)) {
            return;
        }
        List<Segment> released = new ArrayList<>(heldByPartition);
        heldByPartition.clear();
        for (Segment segment : released) {
            if (closeCause == null) {
                arrive(segment);
            }
        }
    }

    /** A unit of transmission on a connection. */
    private sealed interface Segment {

        /** Returns the size in bytes. */
        int bytes();

        /** Returns the arrival time that preserves the order of earlier segments, and records it for later ones. */
        long inOrderAfter(Map<Lane, Long> lastArrival, long arrival);
    }

    /** A wire frame. {@code granted} is whether it used a credit of its lane, which a duplicate does not. */
    private record Batch(Lane lane, List<Frame> frames, int bytes, boolean granted) implements Segment {
        @Override
        public long inOrderAfter(Map<Lane, Long> lastArrival, long arrival) {
            return lastArrival.merge(lane, arrival, Math::max);
        }
    }

    /** Credits that allow the peer to send further wire frames on a lane. */
    private record Grant(Lane lane, int frames) implements Segment {
        @Override
        public int bytes() {
            return EMPTY_FRAME_BYTES;
        }

        @Override
        public long inOrderAfter(Map<Lane, Long> lastArrival, long arrival) {
            return lastArrival.merge(lane, arrival, Math::max);
        }
    }

    private record Close() implements Segment {
        @Override
        public int bytes() {
            return EMPTY_FRAME_BYTES;
        }

        @Override
        public long inOrderAfter(Map<Lane, Long> lastArrival, long arrival) {
            return lastArrival.values().stream().reduce(arrival, Math::max);
        }
    }
}
