package dev.grapevine.spring.web;

import static dev.grapevine.internal.Hashes.mix64;

import dev.grapevine.internal.Varints;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.BytesWriter;
import dev.grapevine.topic.Priority;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * A client's position in a topic. Instances interleave publishers differently, so it has one sequence number per
 * publisher and priority.
 *
 * <p>Format, in base64url: the time; a list of 3-byte fingerprints; for each stream a 6-byte digest of the publisher, flags, the sequence number and,
 * if the publisher has departed, the seconds since; one byte if a reset is owed; a CRC-32 that also covers the format version and the topic.
 */
final class Cursor {

    /** Fits into the 4 KiB request line of Reactor Netty, and holds the 257 publishers of a full mesh. */
    static final int MAX_LENGTH = 3_800;

    /** Stands in for a cursor that is too long or unknown. Resuming from it gives a reset. */
    static final String UNREADABLE = "unreadable";

    /** Marks a loss that was reported on an earlier connection. */
    static final long REPORTED = -1;

    private static final int CRITICAL = 1;
    private static final int DEPARTED = 2;
    private static final int LOST = 4;

    /** The position in one stream. Times are in milliseconds, and 0 means never. */
    static final class Position {
        long sequence;
        long departedAt;
        long lostAt;
    }

    final Map<Long, Position> positions = new LinkedHashMap<>();

    /** The client has passed everything that its instance had received by this time. */
    long time;

    /** The fingerprints of the young members that the instance had seen by then; see {@link MemberHistory}. */
    List<Integer> witnessed = List.of();

    /** The cursor has passed a gap that the client has not been told of. An earlier version finds it unreadable, and resets too. */
    boolean owesReset;

    Cursor(long time) {
        this.time = time;
    }

    /** Returns the key of a stream: 48 bits for the publisher, and the lowest for the priority. */
    static long key(Origin publisher, Priority priority) {
        long digest = mix64(mix64(mix64(publisher.id().high()) ^ publisher.id().low()) ^ publisher.epoch());
        return ((digest >>> 16) << 1) | (priority == Priority.CRITICAL ? CRITICAL : 0);
    }

    static int fingerprint(Origin member) {
        return (int) (key(member, Priority.NORMAL) >>> 25);
    }

    /** Returns the bytes that bind a cursor to its topic. */
    static byte[] scope(String cluster, String topic) {
        return ("1/" + cluster.length() + "/" + cluster + topic).getBytes(StandardCharsets.UTF_8);
    }

    Position at(long key) {
        return positions.computeIfAbsent(key, absent -> new Position());
    }

    String encode(byte[] scope) {
        BytesWriter out = new BytesWriter().writeVarint(time).writeByte(witnessed.size());
        witnessed.forEach(member -> out.writeByte(member >>> 16).writeShort(member));
        positions.forEach((key, position) -> {
            int flags = (position.departedAt != 0 ? DEPARTED : 0) | (position.lostAt != 0 ? LOST : 0);
            if (flags != 0 || position.sequence > 0) {
                out.writeShort((int) (key >>> 33)).writeInt((int) (key >>> 1));
                out.writeByte(flags | (int) (key & CRITICAL)).writeVarint(position.sequence);
                if (position.departedAt != 0) {
                    out.writeVarint(Math.max(0, time - position.departedAt + 999) / 1000);
                }
            }
        });
        if (owesReset) {
            out.writeByte(1);
        }
        byte[] body = out.toBytes().toArray();
        out.writeInt(checksum(scope, body, body.length));
        String text = Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(out.toBytes().toArray());
        return text.length() <= MAX_LENGTH ? text : UNREADABLE;
    }

    /** Reads untrusted text. Returns null unless it is a cursor of this scope. */
    static @Nullable Cursor decode(String text, byte[] scope) {
        if (text.length() > MAX_LENGTH) {
            return null;
        }
        try {
            byte[] bytes = Base64.getUrlDecoder().decode(text);
            int end = bytes.length - Integer.BYTES;
            return end > 0 && ByteBuffer.wrap(bytes).getInt(end) == checksum(scope, bytes, end)
                    ? read(ByteBuffer.wrap(bytes, 0, end))
                    : null;
        } catch (IllegalArgumentException | BufferUnderflowException malformed) {
            return null;
        }
    }

    private static Cursor read(ByteBuffer in) {
        Cursor cursor = new Cursor(getNumber(in));
        cursor.witnessed = new ArrayList<>();
        for (int count = in.get(); count > 0; count--) {
            cursor.witnessed.add((Byte.toUnsignedInt(in.get()) << 16) | Short.toUnsignedInt(in.getShort()));
        }
        while (in.remaining() > 1) {
            long digest = (Short.toUnsignedLong(in.getShort()) << 32) | Integer.toUnsignedLong(in.getInt());
            int flags = in.get();
            Position position = cursor.at((digest << 1) | (flags & CRITICAL));
            position.sequence = getNumber(in);
            position.departedAt = (flags & DEPARTED) != 0 ? Math.max(1, cursor.time - 1000 * getNumber(in)) : 0;
            position.lostAt = (flags & LOST) != 0 ? REPORTED : 0;
        }
        cursor.owesReset = in.hasRemaining();
        return cursor;
    }

    private static int checksum(byte[] scope, byte[] bytes, int length) {
        CRC32 crc = new CRC32();
        crc.update(scope);
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    /** Reads at most 49 bits, so that arithmetic on the result cannot overflow. */
    private static long getNumber(ByteBuffer in) {
        long number = Varints.read(in, 7);
        if (number < 0) {
            throw new IllegalArgumentException("number truncated or too long");
        }
        return number;
    }
}
