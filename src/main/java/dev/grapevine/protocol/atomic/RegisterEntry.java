package dev.grapevine.protocol.atomic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.TypedValue;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One of the concurrent values that the store holds for a key. The format is in {@code storage-format.md}. */
sealed interface RegisterEntry {

    byte PROMISE = 1;
    byte PROPOSAL = 2;

    int PROMISE_BYTES = 36;

    /** The length of a proposal without its receipts and value. */
    int PROPOSAL_BYTES = 37;

    int RECEIPT_BYTES = 24;

    /**
     * Identifies one round. Numbers start again after a key is purged, but a proposer never repeats a serial.
     *
     * @param proposer a hash of the member's run
     */
    record Ballot(long number, long proposer, long serial) implements Comparable<Ballot> {

        private static final Comparator<Ballot> ORDER = Comparator.comparingLong(Ballot::number)
                .thenComparingLong(Ballot::proposer)
                .thenComparingLong(Ballot::serial);

        @Override
        public int compareTo(Ballot other) {
            return ORDER.compare(this, other);
        }
    }

    /**
     * Says which of a proposer's rounds a value includes.
     *
     * @param since the serial from which this receipt covers them
     * @param applied the serial of the last one that is included, or 0
     */
    record Receipt(long proposer, long since, long applied) {}

    Ballot ballot();

    /**
     * Opens a round.
     *
     * @param roundMicros how long rivals should wait for the round
     * @param exchangeMicros how long they should wait once they have its proposal
     * @param isContended whether its calls have already waited for a rival
     */
    record Promise(Ballot ballot, int roundMicros, int exchangeMicros, boolean isContended) implements RegisterEntry {

        Bytes encode() {
            byte[] encoded = new byte[PROMISE_BYTES];
            header(PROMISE, ballot, encoded)
                    .putInt(roundMicros)
                    .putInt(exchangeMicros)
                    .put((byte) (isContended ? 1 : 0));
            return Bytes.wrap(encoded);
        }
    }

    /** The outcome of a round. It counts only while the store holds the promise with the same ballot. */
    record Proposal(Ballot ballot, AtomicValue value, List<Receipt> receipts) implements RegisterEntry {

        Bytes encode() {
            byte[] encoded = new byte[PROPOSAL_BYTES + receipts.size() * RECEIPT_BYTES + value.length()];
            ByteBuffer out = header(PROPOSAL, ballot, encoded).putLong(value.expiresAt());
            out.put((byte) receipts.size());
            receipts.forEach(
                    each -> out.putLong(each.proposer).putLong(each.since).putLong(each.applied));
            Bytes bytes = value.bytes();
            out.put((byte) (bytes == null ? 0 : 1));
            if (bytes != null) {
                bytes.copyTo(encoded, out.position());
            }
            return Bytes.wrap(encoded);
        }
    }

    private static ByteBuffer header(byte kind, Ballot ballot, byte[] target) {
        ByteBuffer out = ByteBuffer.wrap(target)
                .put((byte) TypedValue.ATOMIC_MAP)
                .put((byte) 0)
                .put(kind);
        return out.putLong(ballot.number).putLong(ballot.proposer).putLong(ballot.serial);
    }

    /** Returns null if the bytes are malformed, or of a later version. */
    static @Nullable RegisterEntry decode(Bytes bytes) {
        try {
            ByteBuffer in = bytes.asByteBuffer();
            int kind = in.get() == TypedValue.ATOMIC_MAP && in.get() == 0 ? in.get() : 0;
            Ballot ballot = new Ballot(in.getLong(), in.getLong(), in.getLong());
            if (kind != PROPOSAL) {
                return kind == PROMISE ? new Promise(ballot, in.getInt(), in.getInt(), in.get() != 0) : null;
            }
            long expiresAt = in.getLong();
            List<Receipt> receipts = new ArrayList<>();
            for (int count = in.get() & 0xff; count > 0; count--) {
                receipts.add(new Receipt(in.getLong(), in.getLong(), in.getLong()));
            }
            Bytes value = in.get() == 0 ? null : bytes.slice(in.position(), in.remaining());
            return new Proposal(ballot, new AtomicValue(value, expiresAt), receipts);
        } catch (BufferUnderflowException truncated) {
            return null;
        }
    }
}
