package dev.grapevine.simulation;

import java.io.EOFException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The content of a file on a {@link SimulatedDisk}, and the part of it that survives a power cut. */
final class SimulatedFile {

    private record Range(int from, int to) {}

    /** After a failed sync, Linux marks the pages clean: they can be read, but are never written. */
    private final List<Range> unwritten = new ArrayList<>();

    private byte[] bytes;
    private int size;
    private int synced;

    SimulatedFile(byte[] durable) {
        bytes = durable.clone();
        size = durable.length;
        synced = size;
    }

    int size() {
        return size;
    }

    byte[] content() {
        return Arrays.copyOf(bytes, size);
    }

    void read(long position, ByteBuffer target) throws EOFException {
        if (position + target.remaining() > size) {
            throw new EOFException(
                    "Cannot read " + target.remaining() + " bytes at " + position + ": the file has " + size);
        }
        target.put(bytes, (int) position, target.remaining());
    }

    void append(ByteBuffer source, int length) {
        int end = Math.addExact(size, length);
        if (end > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(end, bytes.length * 2));
        }
        source.get(bytes, size, length);
        size = end;
    }

    void sync() {
        synced = size;
    }

    void failSync() {
        unwritten.add(new Range(synced, size));
    }

    void flip(long bit) {
        int index = (int) (bit / Byte.SIZE);
        bytes[index] = (byte) (bytes[index] ^ (1 << (bit % Byte.SIZE)));
    }

    /** Zeroes each unsynced sector with the given probability, and may cut off any part of the unsynced end. */
    void cutPower(SimulationRandom random, double loss) {
        unwritten.forEach(range -> Arrays.fill(bytes, range.from, range.to, (byte) 0));
        unwritten.clear();
        if (size > synced && random.nextBoolean()) {
            size = random.nextBoolean() ? synced : random.nextInt(synced, size);
        }
        while (synced < size) {
            int sectorEnd = Math.min(size, (synced / SimulatedDisk.SECTOR_BYTES + 1) * SimulatedDisk.SECTOR_BYTES);
            if (random.nextDouble() < loss) {
                Arrays.fill(bytes, synced, sectorEnd, (byte) 0);
            }
            synced = sectorEnd;
        }
    }
}
