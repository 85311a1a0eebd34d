package dev.grapevine.storage.log;

import dev.grapevine.bytes.Bytes;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;

/** The extent of a block in a file. Follows the description of the format, and uses none of the code under test. */
record Block(int from, int to) {

    static final int HEADER = 20;

    static List<Block> all(byte[] file) {
        List<Block> blocks = new ArrayList<>();
        for (int at = 0; at < file.length; at = blocks.get(blocks.size() - 1).to) {
            blocks.add(new Block(at, at + HEADER + ByteBuffer.wrap(file).getInt(at)));
        }
        return blocks;
    }

    /** Returns the blocks that hold records, without the file's header. */
    static List<Block> ofRecords(byte[] file) {
        return all(file).stream()
                .filter(block -> block.from > 0 && block.to > block.from + HEADER)
                .toList();
    }

    static Block containing(byte[] file, int offset) {
        return all(file).stream().filter(block -> offset < block.to).findFirst().orElseThrow();
    }

    /** Returns a block that is valid at an offset of the named file. */
    static byte[] encode(String name, long offset, long synced, byte[] payload) {
        ByteBuffer block = ByteBuffer.allocate(HEADER + payload.length)
                .putInt(payload.length)
                .putLong(synced)
                .putInt(checksum(payload));
        ByteBuffer covered = ByteBuffer.allocate(28)
                .putInt(HexFormat.fromHexDigits(name, 11, 19))
                .putLong(offset)
                .put(block.array(), 0, 16);
        return block.putInt(checksum(covered.array())).put(payload).array();
    }

    Bytes payload(byte[] file) {
        return Bytes.wrap(file).slice(from + HEADER, to - from - HEADER);
    }

    /** Returns the file with another payload in this block, and valid checksums. */
    byte[] replace(String name, byte[] file, Bytes payload) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (Block block : all(file)) {
            out.writeBytes(
                    encode(name, out.size(), out.size(), (equals(block) ? payload : block.payload(file)).toArray()));
        }
        return out.toByteArray();
    }

    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    int lastBit() {
        return 8 * to - 1;
    }
}
