package dev.grapevine.runtime.lease;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.protocol.frame.BytesWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The latest run of a task. This is stored data.
 *
 * @param next the first planned time that has not been run under the writer's schedule, or the epoch if there is none
 * @param member empty if the task has never run; {@code planned} is then the time at which it was first scheduled
 * @param token the token of the lease under which the record was written
 * @param repeatsLeft how often a running task may still be started again. Omitted if zero and last
 * @param failures omitted with the error if the status implies it and there is no error
 * @param end omitted if null and last
 */
record TaskRecord(
        Instant planned,
        Instant next,
        Instant started,
        String member,
        Status status,
        long skipped,
        long token,
        int repeatsLeft,
        @Nullable Instant end,
        int failures,
        String lastError)
        implements ScheduledRun {

    @SuppressWarnings("EnumOrdinal") // the order is part of the format
    static final Codec<TaskRecord> CODEC = new Codec<>() {
        @Override
        public String name() {
            return "grapevine:run";
        }

        @Override
        public Bytes encode(TaskRecord run) {
            Bytes member = Bytes.utf8(run.member);
            Bytes error = Bytes.utf8(run.lastError);
            boolean hasFailures = run.failures > impliedFailures(run.status) || error.length() > 0;
            BytesWriter out = new BytesWriter()
                    .writeLong(run.planned.toEpochMilli())
                    .writeLong(run.next.toEpochMilli())
                    .writeLong(run.started.toEpochMilli());
            out.writeShort(member.length()).write(member);
            out.writeByte(run.status.ordinal()).writeLong(run.skipped).writeLong(run.token);
            if (hasFailures || run.end != null) {
                out.writeInt(run.repeatsLeft).writeLong(run.end == null ? 0 : run.end.toEpochMilli());
            } else if (run.repeatsLeft > 0) {
                out.writeInt(run.repeatsLeft);
            }
            if (hasFailures) {
                out.writeInt(run.failures).writeShort(error.length()).write(error);
            }
            return out.toBytes();
        }

        @Override
        public TaskRecord decode(Bytes bytes) {
            ByteBuffer in = bytes.asByteBuffer();
            Instant planned = Instant.ofEpochMilli(in.getLong());
            Instant next = Instant.ofEpochMilli(in.getLong());
            Instant started = Instant.ofEpochMilli(in.getLong());
            return new TaskRecord(
                    planned,
                    next,
                    started,
                    text(in),
                    Status.values()[in.get()],
                    in.getLong(),
                    in.getLong(),
                    in.remaining() < Integer.BYTES ? 0 : in.getInt(),
                    in.remaining() < Long.BYTES ? null : timeOrNull(in.getLong()),
                    in.remaining() < Integer.BYTES ? 0 : in.getInt(),
                    in.remaining() < Short.BYTES ? "" : text(in));
        }

        private String text(ByteBuffer in) {
            byte[] text = new byte[in.getShort()];
            in.get(text);
            return new String(text, StandardCharsets.UTF_8);
        }

        private @Nullable Instant timeOrNull(long millis) {
            return millis == 0 ? null : Instant.ofEpochMilli(millis);
        }
    };

    TaskRecord {
        failures = Math.max(failures, impliedFailures(status));
    }

    private static int impliedFailures(Status status) {
        return status == Status.FAILED ? 1 : 0;
    }

    @Override
    public Optional<Instant> ended() {
        return Optional.ofNullable(end);
    }

    TaskRecord replanned(Instant newNext, long writerToken) {
        return new TaskRecord(
                planned, newNext, started, member, status, skipped, writerToken, 0, end, failures, lastError);
    }

    /** Rounds the end up, so that a delay does not fall short, and the next run sorts later on a clock that is behind. */
    TaskRecord ended(Status outcome, String error, long writerToken, Instant now) {
        Instant time = (now.isAfter(planned) ? now : planned).plusMillis(1);
        boolean isNewFailure = outcome == Status.FAILED && status == Status.RUNNING;
        int failed = outcome == Status.SUCCEEDED ? 0 : isNewFailure ? failures + 1 : failures;
        String latest = failed == 0 || isNewFailure ? error : lastError;
        return new TaskRecord(planned, next, started, member, outcome, skipped, writerToken, 0, time, failed, latest);
    }
}
