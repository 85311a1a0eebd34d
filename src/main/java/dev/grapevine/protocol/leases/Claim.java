package dev.grapevine.protocol.leases;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.BytesWriter;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One member's entry for one name. This is stored data.
 *
 * @param token the highest token being claimed or held, otherwise the last one held, or 0
 * @param version differs in each write of the member
 * @param ticket the position of a waiting member
 * @param expiry how long other members respect the entry at most after they first see it, in nanoseconds
 * @param timeout how long they respect it without a heartbeat of its member
 */
public record Claim(State state, long token, long version, long ticket, long expiry, long timeout) {

    private static final int MIN_LENGTH = 1 + 4 * Long.BYTES;

    /** Stored by ordinal. */
    public enum State {
        RELEASED,
        WAITING,
        CLAIMED,
        HELD
    }

    @SuppressWarnings("EnumOrdinal") // the order is part of the format
    public Bytes encode() {
        BytesWriter out = new BytesWriter().writeByte(state.ordinal());
        out.writeLong(token).writeLong(version).writeLong(ticket).writeLong(expiry);
        return (timeout == expiry ? out : out.writeLong(timeout)).toBytes();
    }

    /** Returns null if the bytes are not a claim. */
    public static @Nullable Claim decode(Bytes bytes) {
        if (bytes.length() < MIN_LENGTH || Byte.toUnsignedInt(bytes.get(0)) >= State.values().length) {
            return null;
        }
        ByteBuffer in = bytes.asByteBuffer();
        State state = State.values()[in.get()];
        long token = in.getLong();
        long version = in.getLong();
        long ticket = in.getLong();
        long expiry = in.getLong();
        return new Claim(state, token, version, ticket, expiry, in.remaining() < Long.BYTES ? expiry : in.getLong());
    }
}
