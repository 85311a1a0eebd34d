package dev.grapevine.simulation;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Payloads whose every byte depends on the call and on the position among its replies. */
final class CallPayloads {

    private static final int HEADER = 8;

    private CallPayloads() {}

    /** Mostly small, sometimes around 48 KiB, and rarely several times that. */
    static int size(SimulationRandom random) {
        return switch (random.nextInt(200)) {
            case 0 -> random.nextInt(48 << 10, 200 << 10);
            case 1 -> (48 << 10) + random.nextInt(-64, 65);
            case 2, 3 -> random.nextInt(HEADER, 48 << 10);
            default -> random.nextInt(HEADER, 200);
        };
    }

    static byte[] of(int id, int position, int size) {
        if (size == 0) {
            return new byte[0];
        }
        ByteBuffer buffer = ByteBuffer.allocate(size).putInt(id).putInt(position);
        for (long next = SimulationRandom.mix(((long) id << 32) | position); buffer.remaining() >= 8; next++) {
            buffer.putLong(next);
        }
        return buffer.array();
    }

    static int id(byte[] payload) {
        return ByteBuffer.wrap(payload).getInt();
    }

    /** The position of a reply, or -1 if it is not an intact reply to the call. An empty one has the next position. */
    static int position(byte[] reply, int id, int size, int next) {
        int position = reply.length < HEADER ? next : ByteBuffer.wrap(reply).getInt(4);
        return Arrays.equals(reply, of(id, position, size)) ? position : -1;
    }
}
