package dev.grapevine.storage.log;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the valid blocks of a file, and tells a torn tail from damage. A crash can tear only what was not synced, so
 * an invalid block is damage exactly if it is known to have been on disk: from a later block, or from the caller.
 */
final class BlockReader implements AutoCloseable {

    private static final int WINDOW_BYTES = 256 << 10;

    private final DiskAccess disk;
    private final FileName name;
    private final DiskFile file;
    private final long size;
    private ByteBuffer window = ByteBuffer.allocate(0);
    private long windowAt;
    private long offset;
    private long synced;
    private boolean isScanned;
    private long firstDamage = -1;

    private record Header(long at, int length, long synced, int checksum) {
        long end() {
            return at + Format.BLOCK_HEADER + length;
        }
    }

    /** Opens a file; {@code length} is where it is known to end on disk, or null. */
    BlockReader(DiskAccess disk, FileName name, @Nullable Long length) {
        this.disk = disk;
        this.name = name;
        this.synced = length == null ? 0 : length;
        this.file = disk.get("open", name, () -> disk.disk().open(name.toString()));
        try {
            this.size = Math.min(disk.get("read", name, file::size), length == null ? Long.MAX_VALUE : length);
        } catch (RuntimeException failure) {
            close();
            throw failure;
        }
    }

    long size() {
        return size;
    }

    /** Returns the end of what has been read, which finally is the start of the torn tail. */
    long offset() {
        return offset;
    }

    /** Returns the length that is known to have been synced, from the blocks read so far. */
    long synced() {
        return synced;
    }

    /** Continues reading at the start of a block. */
    void seek(long block) {
        offset = block;
    }

    /** Returns the offset of the first damage, or -1. */
    long firstDamage() {
        return firstDamage;
    }

    /** Returns the payload of the block at the current offset, valid until the next call, or null if it is invalid. */
    @Nullable ByteBuffer read() {
        Header header = headerAt(offset);
        if (header == null || header.end() > size) {
            return null;
        }
        int from = load(offset + Format.BLOCK_HEADER, header.length);
        if (Format.checksum(window.array(), from, header.length) != header.checksum) {
            return null;
        }
        offset = header.end();
        synced = Math.max(synced, header.synced);
        return ByteBuffer.wrap(window.array(), from, header.length);
    }

    /** Returns the next valid payload, skipping damage, or null at the end of the file or at its torn tail. */
    @Nullable ByteBuffer next() {
        ByteBuffer payload = read();
        while (payload == null && wasSynced()) {
            markDamaged();
            Header broken = headerAt(offset);
            Header following = headerFrom(broken == null ? offset + 1 : broken.end());
            if (following == null) {
                return null;
            }
            offset = following.at;
            synced = Math.max(synced, offset); // the tail begins after the damage
            payload = read();
        }
        return payload;
    }

    void markDamaged() {
        firstDamage = firstDamage < 0 ? offset : firstDamage;
    }

    private boolean wasSynced() {
        if (offset >= synced && !isScanned) {
            isScanned = true;
            for (Header later = headerFrom(offset); later != null; later = headerFrom(later.end())) {
                synced = Math.max(synced, later.synced);
            }
        }
        return offset < synced;
    }

    private @Nullable Header headerFrom(long from) {
        for (long at = from; at + Format.BLOCK_HEADER <= size; at++) {
            Header header = headerAt(at);
            if (header != null) {
                return header;
            }
        }
        return null;
    }

    private @Nullable Header headerAt(long at) {
        if (at + Format.BLOCK_HEADER > size) {
            return null;
        }
        int from = load(at, Format.BLOCK_HEADER);
        int length = window.getInt(from);
        long claimed = window.getLong(from + Format.SYNCED_AT);
        boolean isValid = length >= 0
                && claimed >= 0
                && claimed <= at
                && window.getInt(from + Format.HEADER_CHECKSUM_AT)
                        == Format.headerChecksum(name, at, window.array(), from);
        return isValid ? new Header(at, length, claimed, window.getInt(from + Format.PAYLOAD_CHECKSUM_AT)) : null;
    }

    /** Moves the window over a range of the file, and returns the range's index in the window. */
    private int load(long at, int length) {
        if (at < windowAt || at + length > windowAt + window.limit()) {
            int wanted = (int) Math.min(Math.max(length, WINDOW_BYTES), size - at);
            window = window.capacity() < wanted ? ByteBuffer.allocate(wanted) : window;
            disk.run("read", name, () -> file.read(at, window.clear().limit(wanted)));
            windowAt = at;
        }
        return (int) (at - windowAt);
    }

    /** Forces the file to disk. If it was just restored from a backup, it may be in the page cache alone. */
    void sync() {
        disk.run("sync", name, file::sync);
    }

    @Override
    public void close() {
        disk.run("close", name, file::close);
    }
}
