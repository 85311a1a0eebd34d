package dev.grapevine.storage.log;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** The constants and checksums of format version 1. */
final class Format {

    static final int VERSION = 1;

    /** The payload's length (4), the synced length of the file (8), the payload's checksum (4) and its own (4). */
    static final int BLOCK_HEADER = 20;

    static final int SYNCED_AT = 4;
    static final int PAYLOAD_CHECKSUM_AT = 12;
    static final int HEADER_CHECKSUM_AT = 16;

    static final int HEADER = 1;
    static final int OPERATION = 2;
    static final int BEGIN = 3;
    static final int ENTRY = 4;
    static final int COMMIT = 5;
    static final int END = 6;

    private Format() {}

    static int checksum(byte[] bytes, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, length);
        return (int) crc.getValue();
    }

    /** Binds a block header to its file and offset, so that a block which is found elsewhere is invalid. */
    static int headerChecksum(FileName file, long offset, byte[] bytes, int from) {
        ByteBuffer covered = ByteBuffer.allocate(Integer.BYTES + Long.BYTES + HEADER_CHECKSUM_AT)
                .putInt(file.salt())
                .putLong(offset)
                .put(bytes, from, HEADER_CHECKSUM_AT);
        return checksum(covered.array(), 0, covered.capacity());
    }
}
