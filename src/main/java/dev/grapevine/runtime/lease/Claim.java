package dev.grapevine.runtime.lease;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import java.nio.ByteBuffer;

/**
 * One member's entry for one name. This is stored data.
 *
 * @param token the token being claimed or held, otherwise the last one held, or 0
 * @param version differs in each write of the member
 * @param ticket the position of a waiting member
 * @param expiry how long other members respect the entry after they first see it, in nanoseconds
 */
record Claim(State state, long token, long version, long ticket, long expiry) {

    /** Stored by ordinal. */
    enum State {
        RELEASED,
        WAITING,
        CLAIMED,
        HELD
    }

    @SuppressWarnings("EnumOrdinal") // the order is part of the format
    static final Codec<Claim> CODEC = new Codec<>() {
        @Override
        public String name() {
            return "grapevine:claim";
        }

        @Override
        public Bytes encode(Claim claim) {
            return Bytes.wrap(ByteBuffer.allocate(1 + 4 * Long.BYTES)
                    .put((byte) claim.state.ordinal())
                    .putLong(claim.token)
                    .putLong(claim.version)
                    .putLong(claim.ticket)
                    .putLong(claim.expiry)
                    .array());
        }

        @Override
        public Claim decode(Bytes bytes) {
            ByteBuffer in = bytes.asByteBuffer();
            return new Claim(State.values()[in.get()], in.getLong(), in.getLong(), in.getLong(), in.getLong());
        }
    };
}
