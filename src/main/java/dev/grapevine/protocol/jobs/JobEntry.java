package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JobPolicy;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A job in the {@link JobIndex}. Every member has one per job, so it decodes the job only on demand. */
final class JobEntry {

    /** The heap that a job takes on a member beside its key and value, in the store and the index, with a state. */
    private static final int OVERHEAD_BYTES = 600;

    /** The heap of the order of a key. */
    private static final int ORDER_BYTES = 200;

    static final Comparator<JobEntry> BY_POSITION = (one, other) -> {
        int order = Long.compare(one.state.position(), other.state.position());
        order = order != 0 ? order : Long.compare(one.state.serial(), other.state.serial());
        return order != 0 ? order : one.key.compareTo(other.key);
    };

    static final Comparator<JobEntry> BY_TIME = (one, other) ->
            one.time != other.time ? Long.compare(one.time, other.time) : BY_POSITION.compare(one, other);

    final Bytes key;
    final Bytes value;
    final QueueIndex queue;
    final @Nullable Long orderKey;
    final boolean isNamed;

    /**
     * Whether it only holds the key of a job that was cancelled or replaced and may still be running. It has that job's
     * serial and position, changes owners like a job, and is removed instead of being started.
     */
    final boolean isPlaceholder;

    /** Changed only while the entry is in none of the sorted sets, like {@link #time}. */
    JobState state;

    /** When the job is or became due, or when its dead letter expires. */
    long time;

    /** Whether the store has a state under the job's key, which is removed with it. */
    boolean hasStoredState;

    /** Whether it is stored as a duplicate, whose original is gone. */
    boolean isDuplicate;

    /** The heap of the duplicate that is stored behind the job, or 0. */
    int duplicateBytes;

    /** The lane of a job that is due; otherwise null. */
    @Nullable JobLane lane;

    /** The id of the attempt that this member has submitted, or 0. */
    long call;

    /** The agreement that must complete before this member starts the job, or null. */
    @Nullable Object hold;

    List<Origin> failedWorkers = List.of();

    JobEntry(Bytes key, Bytes value, QueueIndex queue, NewJob job, JobState state) {
        this.key = key;
        this.value = value;
        this.queue = queue;
        this.orderKey = job.orderKey();
        this.isNamed = job.isNamed();
        this.isPlaceholder = job.bulk() == JobLane.PLACEHOLDERS;
        this.state = state;
    }

    /** The key is counted again for the state. */
    static long size(Bytes key, int valueLength, @Nullable Long orderKey) {
        return OVERHEAD_BYTES + (orderKey == null ? 0 : ORDER_BYTES) + 2L * key.length() + valueLength;
    }

    /** An error is held as bytes and as text. */
    long size() {
        return size(key, value.length(), orderKey) + 2L * state.error().length() + duplicateBytes;
    }

    StoredJob decode() {
        return Objects.requireNonNull(JobFormat.job(value));
    }

    JobPolicy.History history() {
        return new JobPolicy.History(
                state.attempts(), state.failures(), state.crashes(), state.departures(), failedWorkers);
    }

    /** See {@link JobPolicy#concurrency}. */
    int concurrency() {
        return state.crashes() == 0
                ? JobPolicy.UNLIMITED
                : decode().job().policy().concurrency(history());
    }

    boolean isOrdered() {
        return orderKey != null && !state.isDead();
    }
}
