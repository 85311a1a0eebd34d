package dev.grapevine.simulation.network;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Sends one direction of a connection over impaired {@linkplain AccessLink links}, one packet at a time. Connections
 * therefore share a link fairly, and a lost packet delays all later bytes, as over TCP. The lanes' windows bound it.
 */
final class SendBuffer {

    static final int PACKET_BYTES = 1460;

    /** Linux's minimum retransmission timeout, which doubles with each consecutive loss. */
    private static final long RETRANSMISSION_NANOS = Duration.ofMillis(200).toNanos();

    private static final int MAX_DOUBLINGS = 6;

    /** With this many bytes to send, duplicate acknowledgements reveal a loss within a round trip. */
    private static final int FAST_RETRANSMIT_BYTES = 4 * PACKET_BYTES;

    private final SimulatedNetwork network;
    private final SimulatedHost from;
    private final ConnectionEnd target;
    private final Deque<Write> writes = new ArrayDeque<>(1);
    private long written;
    private long sent;
    private int losses;

    SendBuffer(SimulatedNetwork network, SimulatedHost from, ConnectionEnd target) {
        this.network = network;
        this.from = from;
        this.target = target;
    }

    /** Runs the callback once these bytes have passed both links: immediately, if neither is impaired. */
    void write(int bytes, Runnable passed) {
        if (writes.isEmpty()
                && !from.link().isImpaired()
                && !target.host().link().isImpaired()) {
            passed.run();
            return;
        }
        written += bytes;
        writes.add(new Write(written, passed));
        if (writes.size() == 1) {
            sendPacket();
        }
    }

    /** Returns whether repeated losses hold up everything, including keep-alives. */
    boolean isStuck() {
        return losses > 1;
    }

    private void sendPacket() {
        if (!target.isOpen()) {
            writes.clear();
            return;
        }
        int bytes = (int) Math.min(PACKET_BYTES, written - sent);
        boolean lost = network.drops(from, target.host(), bytes);
        boolean wasStuck = isStuck();
        if (lost) {
            network.post(network.scheduler(), retransmissionDelay(), this::sendPacket);
        } else {
            long now = network.nanos();
            long done =
                    Math.max(from.link().send(now, bytes), target.host().link().receive(now, bytes));
            network.post(network.scheduler(), done - now, () -> passed(bytes));
        }
        losses = lost ? losses + 1 : 0;
        if (wasStuck != isStuck()) {
            target.pathChanged();
        }
    }

    private long retransmissionDelay() {
        long roundTrip = 2 * network.latency(from, target.host());
        return losses == 0 && written - sent >= FAST_RETRANSMIT_BYTES
                ? roundTrip
                : roundTrip + (RETRANSMISSION_NANOS << Math.min(losses, MAX_DOUBLINGS));
    }

    private void passed(int bytes) {
        sent += bytes;
        while (!writes.isEmpty() && writes.element().end() <= sent) {
            writes.remove().passed().run();
        }
        if (!writes.isEmpty()) {
            if (bytes == PACKET_BYTES) {
                target.receivePart(network.nanos());
            }
            sendPacket();
        }
    }

    private record Write(long end, Runnable passed) {}
}
