package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads jobs from an immutable version of the store. Unlike the {@link JobIndex}, it can be used on any thread. */
public record JobScan(SortedTree<Siblings> store) {

    /** @param time in wall-clock milliseconds: when the job is due, or when a dead letter failed */
    public record Found(Bytes key, long serial, boolean isDead, int attempts, long time, String error, Bytes payload) {

        public String id() {
            return JobFormat.idOf(key);
        }
    }

    public void forEach(String queue, Consumer<Found> action) {
        Bytes first = JobFormat.key(queue, "");
        Bytes prefix = first.slice(0, first.length() - 1);
        var entries = store.iterator(prefix);
        var next = entries.hasNext() ? entries.next() : null;
        while (next != null && next.getKey().startsWith(prefix)) {
            Bytes key = next.getKey();
            Siblings value = next.getValue();
            next = entries.hasNext() ? entries.next() : null;
            Found job = null;
            if (JobFormat.isJob(key)) {
                // A job's state follows it, unless another id extends its own by a zero. This saves a search per job.
                int order = next == null ? 1 : next.getKey().compareTo(JobFormat.withKind(key, JobFormat.STATE));
                job = order < 0 ? get(key) : read(key, value, next != null && order == 0 ? next.getValue() : null);
            } else if (JobFormat.kind(key) == JobFormat.DUPLICATE && entry(key, JobFormat.JOB) == null) {
                job = get(JobFormat.withKind(key, JobFormat.JOB));
            }
            if (job != null) {
                action.accept(job);
            }
        }
    }

    /** Returns null if there is no such job, or if a later version wrote it. */
    public @Nullable Found get(Bytes key) {
        Siblings original = store.get(key);
        Siblings value = original != null ? original : entry(key, JobFormat.DUPLICATE);
        return value == null ? null : read(key, value, entry(key, JobFormat.STATE));
    }

    private static @Nullable Found read(Bytes key, Siblings value, @Nullable Siblings states) {
        StoredJob job = JobFormat.job(value.winner().value());
        JobState state = job == null ? null : JobTable.stateOf(job, states);
        if (job == null || state == null) {
            return null;
        }
        long time = state.time() == 0 ? job.enqueuedAt() : state.time();
        return new Found(
                key,
                job.serial(),
                state.isDead(),
                state.attempts(),
                time,
                state.error(),
                job.job().payload());
    }

    private @Nullable Siblings entry(Bytes key, byte kind) {
        return store.get(JobFormat.withKind(key, kind));
    }
}
