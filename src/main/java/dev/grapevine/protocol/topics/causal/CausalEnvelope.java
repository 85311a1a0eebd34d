package dev.grapevine.protocol.topics.causal;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.internal.Varints;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.BytesWriter;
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

    private static final int NUMBER_BYTES = 9;

    /** The maximum encoded size of one cause. */
    private static final int ENTRY_BYTES = 16 + 2 * NUMBER_BYTES;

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
        BytesWriter head = new BytesWriter().writeVarint(causes.size());
        for (Cause cause : causes) {
            head.writeId(cause.origin().id())
                    .writeVarint(cause.origin().epoch())
                    .writeVarint(cause.sequence());
        }
        return HeaderedBytes.of(head.endWith(payload), HeaderedBytes.headersOf(payload));
    }

    /** Decodes the result of {@link #seal}, or returns null if the bytes are malformed. */
    static @Nullable Opened open(Bytes sealed) {
        ByteBuffer buffer = sealed.read(ByteBuffer::wrap);
        long count = Varints.read(buffer, NUMBER_BYTES);
        if (count < 0 || count > Limits.CAUSES || count * (16 + 2) > buffer.remaining()) {
            return null;
        }
        List<Cause> causes = count == 0 ? List.of() : new ArrayList<>((int) count);
        for (int i = 0; i < count; i++) {
            if (buffer.remaining() < 16) {
                return null;
            }
            MemberId id = new MemberId(buffer.getLong(), buffer.getLong());
            long epoch = Varints.read(buffer, NUMBER_BYTES);
            long sequence = Varints.read(buffer, NUMBER_BYTES);
            if (epoch < 0 || sequence < 1 || sequence > Limits.MAX_SEQUENCE) {
                return null;
            }
            causes.add(new Cause(new Origin(id, epoch), sequence));
        }
        Bytes payload =
                sealed.read((array, offset, length) -> Bytes.wrap(array, buffer.position(), buffer.remaining()));
        return new Opened(causes, HeaderedBytes.of(payload, HeaderedBytes.headersOf(sealed)));
    }
}
