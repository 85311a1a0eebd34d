package dev.grapevine.runtime.lease;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.lease.ScheduledRun;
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
 * @param repeatsLeft how often a running task may still be started again. Omitted if zero and last; 0.4.0 ignores it
 * @param failures omitted with the error if the status implies it and there is no error. 0.6.0 drops both
 * @param end omitted if null and last. 0.6.0 ignores it, and drops it when it rewrites the record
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
            byte[] member = run.member.getBytes(StandardCharsets.UTF_8);
            byte[] error = run.lastError.getBytes(StandardCharsets.UTF_8);
            boolean hasFailures = run.failures > impliedFailures(run.status) || error.length > 0;
            int optional = hasFailures ? 18 + error.length : run.end != null ? 12 : run.repeatsLeft > 0 ? 4 : 0;
            ByteBuffer out = ByteBuffer.allocate(5 * Long.BYTES + 1 + Short.BYTES + member.length + optional)
                    .putLong(run.planned.toEpochMilli())
                    .putLong(run.next.toEpochMilli())
                    .putLong(run.started.toEpochMilli())
                    .putShort((short) member.length)
                    .put(member)
                    .put((byte) run.status.ordinal())
                    .putLong(run.skipped)
                    .putLong(run.token);
            if (out.hasRemaining()) {
                out.putInt(run.repeatsLeft);
            }
            if (out.hasRemaining()) {
                out.putLong(run.end == null ? 0 : run.end.toEpochMilli());
            }
            if (hasFailures) {
                out.putInt(run.failures).putShort((short) error.length).put(error);
            }
            return Bytes.wrap(out.array());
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
