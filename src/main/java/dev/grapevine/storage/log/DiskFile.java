package dev.grapevine.storage.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/** An open file of a {@link Disk}, used by one thread at a time. */
public interface DiskFile extends Closeable {

    /**
     * Returns the size.
     *
     * @return the number of bytes in the file
     * @throws IOException if it cannot be determined
     */
    long size() throws IOException;

    /**
     * Fills a buffer.
     *
     * @param position the offset of the first byte to read
     * @param target receives as many bytes as it has remaining
     * @throws IOException if not all of them can be read
     */
    void read(long position, ByteBuffer target) throws IOException;

    /**
     * Appends bytes. Until {@link #sync()}, a power cut may lose any of them.
     *
     * @param source the buffer whose remaining bytes are written
     * @throws IOException if not all of them can be written
     */
    void append(ByteBuffer source) throws IOException;

    /**
     * Makes the content durable.
     *
     * @throws IOException if that fails. The unsynced bytes may then be lost even if a later call succeeds
     */
    void sync() throws IOException;
}
