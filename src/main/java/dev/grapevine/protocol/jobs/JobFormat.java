package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.header.Headers;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.BytesWriter;
import dev.grapevine.protocol.step.Departures;
import dev.grapevine.protocol.step.JobPolicy;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The keys and values of the job store. They are stored data: see {@code docs/internals/storage-format.md}. Bytes after the last
 * known field are ignored, and a value of another version is left alone.
 */
public final class JobFormat {

    /** The name of the store. */
    public static final String STORE = "grapevine.jobs";

    /** The name of the presence in which members report on their workers and disks. */
    public static final String WORKERS = TypedValue.store("grapevine.workers");

    static final byte VERSION = 1;

    /** The last byte of a key. */
    static final byte JOB = 0;

    static final byte STATE = 1;
    static final byte RELEASE = 2;
    static final byte DUPLICATE = 3;

    private static final int ORIGIN_BYTES = 24;
    private static final int JOB_BYTES = 2 + ORIGIN_BYTES + 10 * Long.BYTES + 3 * Integer.BYTES;
    private static final int DEPARTURES_BYTES = 1 + Long.BYTES;

    private static final Pattern PLACEHOLDER_ID = Pattern.compile("\0[0-9a-f]{32}");

    private JobFormat() {}

    /** Returns the key of a job. */
    public static Bytes key(String queue, String id) {
        Bytes name = Bytes.utf8(queue);
        BytesWriter key = new BytesWriter().writeShort(name.length()).write(name);
        return key.write(Bytes.utf8(id)).writeByte(JOB).toBytes();
    }

    /** Returns the key of the placeholder of an ordered job. Only its state is stored. */
    static Bytes placeholderKey(JobEntry job) {
        HexFormat hex = HexFormat.of();
        return key(
                job.queue.name.name(),
                "\0" + hex.toHexDigits(Objects.requireNonNull(job.orderKey)) + hex.toHexDigits(job.state.serial()));
    }

    /** Returns the empty job that a state without a job stands for, or null if that is no placeholder. */
    static @Nullable StoredJob placeholder(Bytes key, @Nullable JobState state) {
        String id = idOf(key);
        if (state == null || !PLACEHOLDER_ID.matcher(id).matches()) {
            return null;
        }
        long orderKey = HexFormat.fromHexDigitsToLong(id, 1, 17);
        JobPolicy policy = new JobPolicy(0, 0, 0, 0, true);
        NewJob job = new NewJob(false, 0, orderKey, JobLane.PLACEHOLDERS, policy, 0, Headers.EMPTY, Bytes.EMPTY);
        return new StoredJob(state.owner(), state.serial(), state.position(), 0, job);
    }

    static Bytes releaseKey(Origin owner) {
        BytesWriter key = new BytesWriter().writeShort(0).writeFixedOrigin(owner);
        return key.writeByte(RELEASE).toBytes();
    }

    public static boolean isJob(Bytes key) {
        return kind(key) == JOB;
    }

    /** Returns the kind of a key, or -1 if this version does not know it. */
    static int kind(Bytes key) {
        if (key.length() < 3) {
            return -1;
        }
        byte kind = key.get(key.length() - 1);
        boolean isValid = kind == RELEASE
                ? nameLength(key) == 0 && key.length() == 3 + ORIGIN_BYTES
                : (kind == JOB || kind == STATE || kind == DUPLICATE)
                        && nameLength(key) > 0
                        && nameLength(key) + 3 < key.length();
        return isValid ? kind : -1;
    }

    /** Returns the key of another entry of the same job. */
    static Bytes withKind(Bytes key, byte kind) {
        byte[] other = key.toArray();
        other[other.length - 1] = kind;
        return Bytes.wrap(other);
    }

    private static int nameLength(Bytes key) {
        return (key.get(0) & 0xff) << 8 | (key.get(1) & 0xff);
    }

    static String queueOf(Bytes key) {
        return key.slice(2, nameLength(key)).utf8();
    }

    static String idOf(Bytes key) {
        return key.slice(2 + nameLength(key), key.length() - 3 - nameLength(key))
                .utf8();
    }

    static Origin ownerOf(Bytes releaseKey) {
        return origin(releaseKey.asByteBuffer().position(2));
    }

    /** Returns the length of the value of a job. */
    public static int length(NewJob job) {
        return JOB_BYTES + job.headers().toBytes().length() + job.payload().length();
    }

    static Bytes encode(StoredJob stored) {
        NewJob job = stored.job();
        Long orderKey = job.orderKey();
        return new BytesWriter(length(job))
                .writeByte(VERSION)
                .writeByte((orderKey == null ? 0 : 1) | (job.isNamed() ? 2 : 0))
                .writeFixedOrigin(stored.owner())
                .writeLong(stored.serial())
                .writeLong(stored.position())
                .writeLong(stored.enqueuedAt())
                .writeLong(job.delay())
                .writeLong(orderKey == null ? 0 : orderKey)
                .writeLong(job.bulk())
                .writeInt(job.policy().maxAttempts())
                .writeLong(NewJob.millis(job.policy().minBackoff()))
                .writeLong(NewJob.millis(job.policy().maxBackoff()))
                .writeLong(NewJob.millis(job.policy().timeout()))
                .writeLong(job.retention())
                .writeSized(job.headers().toBytes())
                .writeSized(job.payload())
                .toBytes();
    }

    /** Returns the job, or null if this version cannot read it. */
    static @Nullable StoredJob job(Bytes value) {
        try {
            ByteBuffer in = value.asByteBuffer();
            if (in.get() != VERSION) {
                return null;
            }
            byte flags = in.get();
            Origin owner = origin(in);
            long serial = in.getLong();
            long position = in.getLong();
            long enqueuedAt = in.getLong();
            long delay = in.getLong();
            long orderKey = in.getLong();
            long bulk = in.getLong();
            var policy = new JobPolicy(in.getInt(), nanos(in), nanos(in), nanos(in), true);
            long retention = in.getLong();
            Headers headers = Headers.fromBytes(field(in, value));
            Long key = (flags & 1) == 0 ? null : orderKey;
            NewJob job = new NewJob((flags & 2) != 0, delay, key, bulk, policy, retention, headers, field(in, value));
            return new StoredJob(owner, serial, position, enqueuedAt, job);
        } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException malformed) {
            return null;
        }
    }

    static Bytes encode(JobState state) {
        Departures departures = state.departures();
        BytesWriter out = new BytesWriter()
                .writeByte(VERSION)
                .writeByte(state.phase().number)
                .writeFixedOrigin(state.owner())
                .writeLong(state.serial())
                .writeLong(state.position())
                .writeLong(state.time())
                .writeInt(state.attempts())
                .writeInt(state.failures())
                .writeByte(state.crashes())
                .writeSized(Bytes.utf8(state.error()));
        if (departures.count() != 0) {
            out.writeByte(departures.count()).writeLong(departures.resumeAt());
        }
        return out.toBytes();
    }

    /** Returns the state, or null if this version cannot read it. */
    static @Nullable JobState state(Bytes value) {
        try {
            ByteBuffer in = value.asByteBuffer();
            JobState.Phase phase = in.get() == VERSION ? JobState.Phase.of(in.get()) : null;
            if (phase == null) {
                return null;
            }
            return new JobState(
                    phase,
                    origin(in),
                    in.getLong(),
                    in.getLong(),
                    in.getLong(),
                    in.getInt() & Integer.MAX_VALUE,
                    in.getInt() & Integer.MAX_VALUE,
                    in.get() & 0xff,
                    field(in, value).utf8(),
                    in.remaining() < DEPARTURES_BYTES
                            ? Departures.NONE
                            : new Departures(in.get() & 0xff, in.getLong()));
        } catch (BufferUnderflowException | IndexOutOfBoundsException malformed) {
            return null;
        }
    }

    private static long nanos(ByteBuffer in) {
        return NewJob.check(in.getLong()) * 1_000_000;
    }

    private static Origin origin(ByteBuffer in) {
        return new Origin(new MemberId(in.getLong(), in.getLong()), in.getLong());
    }

    private static Bytes field(ByteBuffer in, Bytes value) {
        int length = in.getInt();
        Bytes field = value.slice(in.position(), length);
        in.position(in.position() + length);
        return field;
    }
}
