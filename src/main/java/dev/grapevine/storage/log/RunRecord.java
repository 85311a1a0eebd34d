package dev.grapevine.storage.log;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.DirectoryId;
import java.nio.ByteBuffer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * What a run leaves for the next one, so that it can tell whether it continues the same directory and history.
 *
 * @param isComplete whether the directory holds everything that the run has confirmed
 * @param reached a position that is known to be on disk
 */
record RunRecord(DirectoryId id, Origin run, boolean isComplete, Position reached) {

    private static final byte VERSION = 1;
    private static final int BYTES = 63;

    /** An offset in the newest file. */
    record Position(FileName file, long length) {
        static final Position EMPTY = new Position(new FileName(0, false, 0, ""), 0);
    }

    /** Returns how far the files must reach, given the record that was found with them. */
    static Position reachedBy(@Nullable RunRecord previous) {
        return previous == null ? Position.EMPTY : previous.reached;
    }

    /** Returns the identity of loaded files, given the record that was found with them. */
    static DirectoryId identify(@Nullable RunRecord previous, DirectoryLoader.Content content, RandomGenerator random) {
        DirectoryId fresh = new DirectoryId(random.nextLong() | 1, random.nextLong() | 1);
        if (previous == null || !previous.describes(content)) {
            return fresh;
        }
        return previous.isComplete && !content.hasHoles()
                ? previous.id
                : new DirectoryId(previous.id.directory(), fresh.history());
    }

    /** Older files were restored, and later ones of another run were written by a release that keeps no record. */
    private boolean describes(DirectoryLoader.Content content) {
        Position end = content.end();
        return end.file.equals(reached.file)
                ? end.length >= reached.length
                : end.file.compareTo(reached.file) > 0 && run.equals(content.lastWriter());
    }

    RunRecord at(Position position) {
        return new RunRecord(id, run, isComplete, position);
    }

    RunRecord completed() {
        return new RunRecord(id, run, true, reached);
    }

    byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(BYTES).put(VERSION);
        out.putLong(id.directory()).putLong(id.history());
        out.putLong(run.id().high()).putLong(run.id().low()).putLong(run.epoch());
        out.put((byte) (isComplete ? 1 : 0));
        out.putLong(reached.file.generation()).put((byte) (reached.file.isLog() ? 1 : 0));
        return out.putInt(reached.file.salt()).putLong(reached.length).array();
    }

    /** Returns null unless the bytes are a record of this version. */
    static @Nullable RunRecord decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length != BYTES || in.get() != VERSION) {
            return null;
        }
        return new RunRecord(
                new DirectoryId(in.getLong(), in.getLong()),
                new Origin(new MemberId(in.getLong(), in.getLong()), in.getLong()),
                in.get() == 1,
                new Position(new FileName(in.getLong(), in.get() == 1, in.getInt(), ""), in.getLong()));
    }
}
