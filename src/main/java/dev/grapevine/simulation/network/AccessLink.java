package dev.grapevine.simulation.network;

import java.time.Duration;

/** The link between one host and the network, which all of its connections share. Times are virtual nanoseconds. */
public final class AccessLink {

    private long bytesPerSecond = NetworkConditions.UNLIMITED;
    private long delay;
    private double packetLoss;
    private boolean dropsFullPackets;
    private long sendingUntil;
    private long receivingUntil;

    AccessLink() {}

    public void bandwidth(long value) {
        bytesPerSecond = NetworkConditions.checkedBandwidth(value);
    }

    public void delay(Duration oneWay) {
        if (oneWay.isNegative() || oneWay.compareTo(NetworkConditions.LONGEST) > 0) {
            throw new IllegalArgumentException(
                    "delay must be between 0 and " + NetworkConditions.LONGEST + ", but was " + oneWay);
        }
        delay = oneWay.toNanos();
    }

    long delay() {
        return delay;
    }

    public void packetLoss(double probability) {
        packetLoss = NetworkConditions.checked(probability);
    }

    public void dropFullPackets() {
        dropsFullPackets = true;
    }

    public void heal() {
        bytesPerSecond = NetworkConditions.UNLIMITED;
        delay = 0;
        packetLoss = 0;
        dropsFullPackets = false;
    }

    /** Returns whether a fault requires the simulation of single packets. */
    boolean isImpaired() {
        return bytesPerSecond != NetworkConditions.UNLIMITED || packetLoss > 0 || dropsFullPackets;
    }

    boolean drops(int packetBytes, NetworkConditions conditions) {
        return (dropsFullPackets && packetBytes == SendBuffer.PACKET_BYTES) || conditions.happens(packetLoss);
    }

    /** Queues an outgoing packet, and returns when it has passed. */
    long send(long now, int bytes) {
        sendingUntil = Math.max(now, sendingUntil) + NetworkConditions.onTheWire(bytes, bytesPerSecond);
        return sendingUntil;
    }

    /** Queues an incoming packet, and returns when it has passed. */
    long receive(long now, int bytes) {
        receivingUntil = Math.max(now, receivingUntil) + NetworkConditions.onTheWire(bytes, bytesPerSecond);
        return receivingUntil;
    }
}
