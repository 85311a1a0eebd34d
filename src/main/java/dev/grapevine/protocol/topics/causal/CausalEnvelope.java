package dev.grapevine.protocol.topics.causal;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.internal.Varints;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.topics.stream.Limits;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the header that precedes each payload of a causal topic: the number of causes (varint) and, for each, the
 * publisher's id (2 longs), its epoch (varint) and the sequence delivered so far (varint). Varints and longs are
 * encoded as on the wire.
 */
final class CausalEnvelope {

    /** The maximum encoded size of one cause. */
    private static final int ENTRY_BYTES = 16 + 9 + 9;

    private static final int COUNT_BYTES = 2;

    private CausalEnvelope() {}

    /** Returns how many causes fit into the given number of bytes. */
    static int fitting(int bytes) {
        return Math.max(0, Math.min(Limits.CAUSES, (bytes - COUNT_BYTES) / ENTRY_BYTES));
    }

    /**
     * A dependency of a message: everything that a publisher published up to a sequence.
     *
     * @param origin the publisher
     * @param sequence the last sequence, inclusive
     */
    record Cause(Origin origin, long sequence) {}

    /**
     * A decoded message.
     *
     * @param causes its dependencies
     * @param payload the application's payload
     */
    record Opened(List<Cause> causes, Bytes payload) {}

    static Bytes seal(List<Cause> causes, Bytes payload) {
        ByteBuffer head = ByteBuffer.allocate(COUNT_BYTES + causes.size() * ENTRY_BYTES);
        Varints.write(head, causes.size());
        for (Cause cause : causes) {
            head.putLong(cause.origin().id().high()).putLong(cause.origin().id().low());
            Varints.write(head, cause.origin().epoch());
            Varints.write(head, cause.sequence());
        }
        byte[] sealed = new byte[head.position() + payload.length()];
        head.flip().get(sealed, 0, head.limit());
        payload.copyTo(sealed, head.limit());
        return HeaderedBytes.of(Bytes.wrap(sealed), HeaderedBytes.headersOf(payload));
    }

    /** Decodes the result of {@link #seal}, or returns null if the bytes are malformed. */
    static @Nullable Opened open(Bytes sealed) {
        ByteBuffer buffer = sealed.asByteBuffer();
        long count = number(buffer);
        if (count < 0 || count > Limits.CAUSES || count * (16 + 2) > buffer.remaining()) {
            return null;
        }
        List<Cause> causes = count == 0 ? List.of() : new ArrayList<>((int) count);
        for (int i = 0; i < count; i++) {
            if (buffer.remaining() < 16) {
                return null;
            }
            MemberId id = new MemberId(buffer.getLong(), buffer.getLong());
            long epoch = number(buffer);
            long sequence = number(buffer);
            if (epoch < 0 || sequence < 1 || sequence > Limits.MAX_SEQUENCE) {
                return null;
            }
            causes.add(new Cause(new Origin(id, epoch), sequence));
        }
        int head = buffer.position();
        Bytes payload = sealed.read((array, offset, length) -> Bytes.wrap(array, offset + head, length - head));
        return new Opened(causes, HeaderedBytes.of(payload, HeaderedBytes.headersOf(sealed)));
    }

    /** Reads a varint, or returns -1 if it is malformed. */
    private static long number(ByteBuffer buffer) {
        long number = 0;
        for (int shift = 0; shift < 63 && buffer.hasRemaining(); shift += 7) {
            byte next = buffer.get();
            number |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return number;
            }
        }
        return -1;
    }
}
