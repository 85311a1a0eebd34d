package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TreeChange;
import dev.grapevine.protocol.step.Departures;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link JobIndex} equal to the store. It reads other members' writes from the difference between two versions,
 * and applies this member's own to both.
 */
final class JobTable {

    /** How long a state without a job, or a release without jobs, is kept in case those are still on their way. */
    private static final long LINGER_NANOS = 60_000_000_000L;

    private static final int DUPLICATE_OVERHEAD_BYTES = 200;

    private final JobIndex index;
    private final JobEffects out;

    /** The keys of states without a job, with the time since which they are known. */
    private final Map<Bytes, Long> strays = new LinkedHashMap<>();

    /** The keys of the jobs that have a duplicate. It takes the place of a job whose removal had not seen it. */
    private final Set<Bytes> duplicated = new HashSet<>();

    /** The version that the index reflects once {@link #unread} is exhausted. */
    private SortedTree<Siblings> version = SortedTree.empty();

    private Iterator<TreeChange<Siblings>> unread = Collections.emptyIterator();
    private long unreadable;

    JobTable(JobIndex index, JobEffects out) {
        this.index = index;
        this.out = out;
    }

    /** Reads at most this many changes, and returns whether the index then reflects the version. */
    boolean read(SortedTree<Siblings> current, int limit) {
        for (int i = 0; i < limit; i++) {
            if (unread.hasNext()) {
                read(unread.next());
            } else if (isAt(current)) {
                unread = Collections.emptyIterator(); // it holds the earlier version
                return true;
            } else {
                unread = current.changesSince(version);
                version = current;
            }
        }
        return false;
    }

    @SuppressWarnings("ReferenceEquality") // versions are immutable
    boolean isAt(SortedTree<Siblings> current) {
        return version == current;
    }

    /** Takes a version that differs from the last one only by this member's writes. */
    void written(SortedTree<Siblings> current) {
        version = current;
    }

    private void read(TreeChange<Siblings> change) {
        Bytes key = change.key();
        int kind = JobFormat.kind(key);
        if (kind == JobFormat.RELEASE) {
            index.released(JobFormat.ownerOf(key), change.after() != null);
        } else if (kind == JobFormat.JOB) {
            read(
                    key,
                    change.after(),
                    mayHaveState(change) ? version.get(JobFormat.withKind(key, JobFormat.STATE)) : null);
        } else if (kind == JobFormat.STATE) {
            Bytes jobKey = JobFormat.withKind(key, JobFormat.JOB);
            read(jobKey, version.get(jobKey), change.after());
        } else if (kind == JobFormat.DUPLICATE) {
            Bytes jobKey = JobFormat.withKind(key, JobFormat.JOB);
            if (change.after() == null) {
                duplicated.remove(jobKey);
            } else {
                duplicated.add(jobKey);
            }
            read(jobKey, version.get(jobKey), version.get(JobFormat.withKind(key, JobFormat.STATE)));
        }
    }

    /** Saves most searches of the store. A state that the index does not know yet follows as a change of its own. */
    private boolean mayHaveState(TreeChange<Siblings> job) {
        if (job.before() == null && strays.isEmpty() && duplicated.isEmpty()) {
            return false;
        }
        JobEntry known = index.get(job.key());
        return known == null || known.hasStoredState;
    }

    private void read(Bytes key, @Nullable Siblings originals, @Nullable Siblings states) {
        Siblings duplicates = !duplicated.isEmpty() && duplicated.contains(key)
                ? version.get(JobFormat.withKind(key, JobFormat.DUPLICATE))
                : null;
        Siblings jobs = originals == null ? duplicates : originals;
        if (jobs == null && states != null) {
            StoredJob placeholder =
                    JobFormat.placeholder(key, JobFormat.state(states.winner().value()));
            JobState state = placeholder == null ? null : stateOf(placeholder, states);
            if (placeholder != null && state != null) {
                index.put(key, JobFormat.encode(placeholder), placeholder, state).hasStoredState = true;
                return;
            }
            strays.putIfAbsent(key, index.now().nanos());
        } else if (!strays.isEmpty()) {
            strays.remove(key);
        }
        Bytes value = jobs == null ? Bytes.EMPTY : jobs.winner().value();
        StoredJob job = jobs == null ? null : JobFormat.job(value);
        JobState state = job == null || !isValid(key, job) ? null : stateOf(job, states);
        if (job != null && state != null) {
            JobEntry entry = index.put(key, value, job, state);
            entry.hasStoredState = states != null;
            entry.isDuplicate = originals == null;
            index.duplicated(
                    entry,
                    originals == null || duplicates == null
                            ? 0
                            : duplicateBytes(key, duplicates.winner().value()));
            return;
        }
        unreadable += jobs == null ? 0 : 1;
        JobEntry known = index.get(key);
        if (known != null) {
            index.remove(known);
        }
    }

    /** Returns whether an attempt can carry the job's id and headers. */
    private static boolean isValid(Bytes key, StoredJob job) {
        int headers = job.job().headers().toBytes().length();
        // Bytes that are not UTF-8 grow when they are decoded, by a factor of three at most.
        return headers + 2 * key.length() <= JobTag.maxHeaderBytes(key)
                || (headers <= JobTag.maxHeaderBytes(key)
                        && key.equals(JobFormat.key(JobFormat.queueOf(key), JobFormat.idOf(key))));
    }

    /** Returns the state that applies, or null if one is unreadable. A running attempt wins, and then the latest write. */
    static @Nullable JobState stateOf(StoredJob job, @Nullable Siblings states) {
        JobState chosen = null;
        for (Sibling sibling : states == null ? List.<Sibling>of() : states.latestFirst()) {
            JobState state = JobFormat.state(sibling.value());
            if (state == null) {
                return null;
            } else if (state.serial() == job.serial() && takesPrecedence(state, chosen)) {
                chosen = state;
            }
        }
        return chosen == null ? job.initialState() : chosen;
    }

    private static boolean takesPrecedence(JobState state, @Nullable JobState chosen) {
        return chosen == null || (state.isRunning() && !chosen.isRunning());
    }

    /** Returns how many times a job could not be read. */
    long unreadable() {
        return unreadable;
    }

    /** Writes a job, in place of any other with its id. */
    void add(Bytes key, StoredJob job) {
        JobEntry replaced = index.get(key);
        Bytes value = JobFormat.encode(job);
        out.write(key, value); // first, or a frame that ends here would revive a dead letter without its state
        if ((replaced != null && replaced.hasStoredState) || (!strays.isEmpty() && strays.remove(key) != null)) {
            out.write(JobFormat.withKind(key, JobFormat.STATE), null);
        }
        removeDuplicate(key);
        index.put(key, value, job, job.initialState());
    }

    /**
     * Writes a job behind the one that has its id. This replica may be stale, and that job gone; otherwise the duplicate
     * is removed with it. If that job is a duplicate itself, it is written again, which likewise outlasts its removal.
     */
    void addDuplicate(JobEntry existing, StoredJob job) {
        Bytes value = existing.isDuplicate ? existing.value : JobFormat.encode(job);
        out.write(JobFormat.withKind(existing.key, JobFormat.DUPLICATE), value);
        duplicated.add(existing.key);
        index.duplicated(existing, existing.isDuplicate ? 0 : duplicateBytes(existing.key, value));
    }

    private static int duplicateBytes(Bytes key, Bytes value) {
        return DUPLICATE_OVERHEAD_BYTES + 2 * key.length() + value.length();
    }

    private void removeDuplicate(Bytes key) {
        if (!duplicated.isEmpty() && duplicated.remove(key)) {
            out.write(JobFormat.withKind(key, JobFormat.DUPLICATE), null);
        }
    }

    /** Writes the placeholder of an ordered job that is about to be removed or replaced. */
    void addPlaceholder(JobEntry job) {
        Bytes key = JobFormat.placeholderKey(job);
        JobState was = job.state;
        JobState state = new JobState(
                was.phase(), was.owner(), was.serial(), was.position(), 0, was.attempts(), 0, 0, "", Departures.NONE);
        StoredJob placeholder = Objects.requireNonNull(JobFormat.placeholder(key, state));
        update(index.put(key, JobFormat.encode(placeholder), placeholder, state), state);
    }

    void update(JobEntry entry, JobState state) {
        out.write(JobFormat.withKind(entry.key, JobFormat.STATE), JobFormat.encode(state));
        entry.hasStoredState = true;
        index.update(entry, state);
    }

    void remove(JobEntry entry) {
        out.write(entry.key, null);
        removeDuplicate(entry.key);
        if (entry.hasStoredState) {
            out.write(JobFormat.withKind(entry.key, JobFormat.STATE), null);
        }
        index.remove(entry);
    }

    /** States that this member starts no more attempts, and is still finishing those that are marked as running. */
    void release() {
        ByteBuffer value = ByteBuffer.allocate(1 + Long.BYTES)
                .put(JobFormat.VERSION)
                .putLong(index.now().wallMillis());
        out.write(JobFormat.releaseKey(index.self), Bytes.wrap(value.array()));
        index.released(index.self, true);
    }

    boolean isEmpty() {
        return version.size() == 0;
    }

    /** Removes the states and releases that nothing refers to. */
    void sweep() {
        long before = index.now().nanos() - LINGER_NANOS;
        for (Iterator<Map.Entry<Bytes, Long>> all = strays.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Bytes, Long> stray = all.next();
            if (stray.getValue() - before > 0) {
                break;
            }
            out.write(JobFormat.withKind(stray.getKey(), JobFormat.STATE), null);
            all.remove();
        }
        for (JobOwner owner : List.copyOf(index.owners())) {
            boolean isReleaseObsolete = owner.jobs == 0 && owner.releasedAt != null && owner.releasedAt - before <= 0;
            if (isReleaseObsolete) {
                out.write(JobFormat.releaseKey(owner.origin), null);
                index.released(owner.origin, false);
            }
        }
    }
}
