package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.BytesWriter;
import dev.grapevine.protocol.step.DirectoryId;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One run of a member in the {@link Census}. Its encoding is stored data.
 *
 * <p>Only the run itself writes its entry, unless it is enrolled at the first use of a majority. Others record its absence in a <i>note</i>, a copy under a second key that
 * applies while the entry exists. A stale member's note therefore cannot undo the entry's removal.
 *
 * @param isVoter whether a majority may have included this run, or one that it continues
 * @param storage its directory; the history is 0 unless its next run may vote without a sync
 * @param absentSince the wall-clock time after which it has received no write; 0 unless it is lost or missing, or left while half of the voters were absent
 * @param absentMinutes for how long other members have run without it
 * @param replacement the member that has taken its slot or has retired it; the run itself while it is returning
 * @param retirement the id of a retirement, or 0: for an absent run the one that suspends its vote, and for a running one
 *     the latest that it has acknowledged
 */
record CensusEntry(
        Origin member,
        Status status,
        boolean isVoter,
        DirectoryId storage,
        long absentSince,
        int absentMinutes,
        @Nullable Origin replacement,
        long retirement) {

    /** An absent member counts for fewer minutes than this. Where majorities are used, its minutes stop short of it. */
    static final int COUNTED_MINUTES = 60;

    private static final int VERSION = 1;
    private static final int KEY_BYTES = 3 * Long.BYTES;
    private static final int VALUE_BYTES = 3 + 3 * Long.BYTES + Integer.BYTES + KEY_BYTES;
    private static final List<Status> STATUS_CODES = List.of(Status.RUNNING, Status.LEFT, Status.LOST, Status.MISSING);
    private static final Origin NOBODY = new Origin(new MemberId(0, 0), 0);

    /** The last that is known of a run. */
    enum Status {
        RUNNING,
        /** It left gracefully, and handed over its state. */
        LEFT,
        /** A member saw it fail, and continued without it. */
        LOST,
        /** It was running when the others stopped and has not returned, so its directory may be newer than theirs. */
        MISSING
    }

    static CensusEntry running(Origin member, boolean isVoter, DirectoryId storage) {
        return new CensusEntry(member, Status.RUNNING, isVoter, storage, 0, 0, null, 0);
    }

    CensusEntry with(Status changed, long since) {
        return new CensusEntry(member, changed, isVoter, storage, since, 0, replacement, 0);
    }

    CensusEntry aMinuteLater() {
        return new CensusEntry(
                member, status, isVoter, storage, absentSince, absentMinutes + 1, replacement, retirement);
    }

    CensusEntry replacedBy(Origin other) {
        return new CensusEntry(member, status, isVoter, storage, absentSince, absentMinutes, other, 0);
    }

    CensusEntry withRetirement(long id) {
        return new CensusEntry(member, status, isVoter, storage, absentSince, absentMinutes, replacement, id);
    }

    /** Returns whether it is being retired: it still counts toward the size, but must not vote. */
    boolean isSuspended() {
        return counts() && status != Status.RUNNING && retirement != 0;
    }

    boolean hasLeftMinority() {
        return isVoter && status == Status.LEFT && absentSince != 0;
    }

    boolean isRecoveringDirectory() {
        return storage.directory() != 0 && storage.history() == 0;
    }

    boolean mayVote() {
        return counts() && !isSuspended();
    }

    /** Returns whether others have run without it for about an hour. */
    boolean isOverdue() {
        return absentMinutes >= COUNTED_MINUTES - 1;
    }

    /** Returns whether this is a later run in the directory of another. */
    boolean continues(CensusEntry earlier) {
        return storage.directory() != 0
                && storage.directory() == earlier.storage.directory()
                && member.epoch() > earlier.member.epoch();
    }

    /** Returns whether it may hold confirmed writes that it has passed on to no other member. */
    boolean holdsVote() {
        return isVoter && status != Status.LEFT && replacement == null;
    }

    /** Returns whether it counts toward the size of the cluster. */
    boolean counts() {
        return holdsVote() && absentMinutes < COUNTED_MINUTES;
    }

    Bytes key() {
        return new BytesWriter(KEY_BYTES).writeFixedOrigin(member).toBytes();
    }

    Bytes noteKey() {
        return new BytesWriter().writeFixedOrigin(member).writeByte(0).toBytes();
    }

    static boolean isNote(Bytes key) {
        return key.length() == KEY_BYTES + 1;
    }

    /** Applies a note. A leave is final, whatever others have recorded. */
    CensusEntry with(CensusEntry note) {
        return status == Status.LEFT
                ? this
                : new CensusEntry(
                        member,
                        note.status,
                        isVoter,
                        storage,
                        note.absentSince,
                        note.absentMinutes,
                        note.replacement,
                        note.retirement);
    }

    Bytes value() {
        BytesWriter out = new BytesWriter()
                .writeByte(VERSION)
                .writeByte(STATUS_CODES.indexOf(status))
                .writeByte((isVoter ? 1 : 0) | (replacement == null ? 0 : 2))
                .writeLong(storage.directory())
                .writeLong(storage.history())
                .writeLong(absentSince)
                .writeInt(absentMinutes)
                .writeFixedOrigin(replacement == null ? NOBODY : replacement);
        return (retirement == 0 ? out : out.writeLong(retirement)).toBytes();
    }

    /** Returns null for an entry of another version, which is ignored. */
    static @Nullable CensusEntry decode(Bytes key, Bytes value) {
        if ((key.length() != KEY_BYTES && !isNote(key)) || value.length() < VALUE_BYTES) {
            return null;
        }
        ByteBuffer in = value.asByteBuffer();
        int version = in.get();
        int status = Byte.toUnsignedInt(in.get());
        int flags = in.get();
        if (version != VERSION || status >= STATUS_CODES.size()) {
            return null;
        }
        return new CensusEntry(
                origin(key.asByteBuffer()),
                STATUS_CODES.get(status),
                (flags & 1) != 0,
                new DirectoryId(in.getLong(), in.getLong()),
                in.getLong(),
                in.getInt(),
                (flags & 2) == 0 ? null : origin(in),
                value.length() < VALUE_BYTES + Long.BYTES
                        ? 0
                        : value.asByteBuffer().slice().getLong(VALUE_BYTES));
    }

    private static Origin origin(ByteBuffer in) {
        return new Origin(new MemberId(in.getLong(), in.getLong()), in.getLong());
    }
}
