package dev.grapevine.storage.log;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.Varints;
import dev.grapevine.storage.StorageException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Appends checksummed blocks to a new file. */
final class BlockWriter {

    private static final Logger log = LoggerFactory.getLogger(BlockWriter.class);

    /** The size at which a block ends. It limits what a flipped bit destroys, and amortizes the system call. */
    private static final int BLOCK_BYTES = 32 << 10;

    private static final int MAX_REUSED_BYTES = 2 << 20;

    private final DiskAccess disk;
    private FileName name;
    private final DiskFile file;
    private byte[] block = new byte[1 << 10];
    private int position = Format.BLOCK_HEADER;
    private long length;
    private long synced;

    /** Creates a file under its temporary name. */
    BlockWriter(DiskAccess disk, FileName name) {
        FileName temporary = name.withSuffix(FileName.TEMPORARY);
        this.disk = disk;
        this.name = temporary;
        this.file = disk.get("create", temporary, () -> disk.disk().create(temporary.toString()));
    }

    /** Gives the synced file its final name. */
    void commit(FileTable files) {
        FileName temporary = name;
        disk.rename(temporary, temporary.withSuffix(""));
        name = temporary.withSuffix("");
        files.resize(name, length);
        files.remove(temporary);
        disk.syncDirectory();
    }

    FileName name() {
        return name;
    }

    /** Returns the bytes written to the file. */
    long length() {
        return length;
    }

    /** Returns the bytes that are known to be on disk. */
    long synced() {
        return synced;
    }

    boolean isBlockEmpty() {
        return position == Format.BLOCK_HEADER;
    }

    boolean isBlockFull() {
        return position >= BLOCK_BYTES;
    }

    void writeVarint(long value) {
        ensure(10);
        position = Varints.write(block, position, value);
    }

    void writeLong(long value) {
        ensure(Long.BYTES);
        ByteBuffer.wrap(block).putLong(position, value);
        position += Long.BYTES;
    }

    void writeBytes(Bytes bytes) {
        writeVarint(bytes.length());
        ensure(bytes.length());
        bytes.copyTo(block, position);
        position += bytes.length();
    }

    /** Writes the payload of another file's block as a block. */
    void copyBlock(ByteBuffer payload) {
        int size = payload.remaining();
        ensure(size);
        payload.get(block, position, size);
        position += size;
        endBlock();
    }

    private void ensure(int more) {
        if (block.length - position < more) {
            block = Arrays.copyOf(block, Math.max(Math.addExact(position, more), 2 * block.length));
        }
    }

    /** Writes the current block, even if it is empty. */
    void endBlock() {
        int payload = position - Format.BLOCK_HEADER;
        ByteBuffer bytes = ByteBuffer.wrap(block, 0, position)
                .putInt(0, payload)
                .putLong(Format.SYNCED_AT, synced)
                .putInt(Format.PAYLOAD_CHECKSUM_AT, Format.checksum(block, Format.BLOCK_HEADER, payload));
        bytes.putInt(Format.HEADER_CHECKSUM_AT, Format.headerChecksum(name, length, block, 0));
        disk.run("write", name, () -> file.append(bytes));
        length += position;
        position = Format.BLOCK_HEADER;
        block = block.length > MAX_REUSED_BYTES ? new byte[2 * BLOCK_BYTES] : block;
    }

    /** Fails if the file was truncated or overwritten in place, which the next block would hide. */
    void checkLength() {
        if (disk.get("write", name, file::size) != length) {
            throw new StorageException("Cannot write " + disk.locate(name) + ": it was overwritten while in use", null);
        }
    }

    void sync() {
        disk.run("sync", name, file::sync);
        synced = length;
    }

    /** Closes the file. Whatever must be durable has been synced, so a failure changes nothing. */
    void close() {
        try {
            disk.run("close", name, file::close);
        } catch (StorageException failure) {
            log.debug("Ignoring a failed close", failure);
        }
    }
}
