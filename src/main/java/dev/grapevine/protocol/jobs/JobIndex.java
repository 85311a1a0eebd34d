package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JobLanes;
import dev.grapevine.protocol.step.JobPolicy;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The jobs of all members by key, owner, queue and due time. It makes no decisions, and writes nothing. */
final class JobIndex {

    /** Follows the changes that concern this member's own attempts. */
    interface Listener {
        /** A job was added, in which case {@code before} is null, or its state has changed. */
        void changed(JobEntry entry, @Nullable JobState before);

        /** A job has become due, or first for its key. */
        void unblocked(JobEntry entry);

        void removed(JobEntry entry);
    }

    final Origin self;

    /** The due jobs that this member may be able to start. */
    final JobLanes<JobEntry> candidates = new JobLanes<>(entry -> entry.lane, JobEntry.BY_TIME);

    private final Time start;
    private final Map<Bytes, JobEntry> entries = new HashMap<>();
    private final Map<Long, JobEntry> placeholdersBySerial = new HashMap<>();
    private final Map<String, QueueIndex> queues = new HashMap<>();
    private final Map<Origin, JobOwner> owners = new LinkedHashMap<>();
    private final Set<JobOwner> ownersWithLanes = new LinkedHashSet<>();
    private final Set<QueueIndex> changedQueues = new LinkedHashSet<>();

    /** The jobs that are not due. */
    private final TreeSet<JobEntry> timers = new TreeSet<>(JobEntry.BY_TIME);

    private final TreeSet<JobEntry> deadLetters = new TreeSet<>(JobEntry.BY_TIME);

    /** Supplied, because the listener needs this index to be created. */
    private final Supplier<Listener> listener;

    private Set<Origin> members = Set.of();
    private long lastPosition;
    private Time now;

    JobIndex(Origin self, Supplier<Listener> listener, Time now) {
        this.listener = listener;
        this.self = self;
        this.start = now;
        this.now = now;
    }

    void begin(Time time) {
        now = time;
    }

    Time now() {
        return now;
    }

    @Nullable JobEntry get(Bytes key) {
        return entries.get(key);
    }

    /** Returns a job or, if it has been removed or replaced, its placeholder. */
    @Nullable JobEntry get(Bytes key, long serial) {
        JobEntry entry = entries.get(key);
        return entry != null && entry.state.serial() == serial ? entry : placeholdersBySerial.get(serial);
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    boolean isMine(JobEntry entry) {
        return entry.state.owner().equals(self) && !entry.state.isDead();
    }

    /** Returns the position of a new job. Those of one millisecond ascend; a clock that was set back is followed. */
    long nextPosition(Bytes key, @Nullable Long orderKey, long delayMillis) {
        long micros = now.wallMillis() * 1_000;
        lastPosition = lastPosition - micros < 1_000_000 ? Math.max(lastPosition + 1, micros) : micros;
        long position = lastPosition + delayMillis * 1_000;
        QueueIndex queue = orderKey == null ? null : queues.get(JobFormat.queueOf(key));
        return orderKey == null || queue == null ? position : Math.max(position, queue.lastPosition(orderKey) + 1);
    }

    void duplicated(JobEntry entry, int bytes) {
        if (bytes != entry.duplicateBytes) {
            count(entry, -1);
            entry.duplicateBytes = bytes;
            count(entry, 1);
        }
    }

    /** Adds a job, or updates the state of one that is known. */
    JobEntry put(Bytes key, Bytes value, StoredJob job, JobState state) {
        JobEntry known = entries.get(key);
        if (known != null && known.state.serial() == job.serial()) {
            update(known, state);
            return known;
        } else if (known != null) {
            remove(known);
        }
        QueueIndex queue = queues.computeIfAbsent(JobFormat.queueOf(key), QueueIndex::new);
        JobEntry entry = new JobEntry(key, value, queue, job.job(), state);
        entries.put(key, entry);
        if (entry.isPlaceholder) {
            placeholdersBySerial.put(state.serial(), entry);
        }
        link(entry, job, state);
        listener.get().changed(entry, null);
        return entry;
    }

    void update(JobEntry entry, JobState state) {
        JobState before = entry.state;
        if (!before.equals(state)) {
            unlink(entry);
            leaveLine(entry);
            link(entry, entry.decode(), state);
            listener.get().changed(entry, before);
        }
    }

    /** Removes a job. One that this member has submitted holds its key until {@link #leaveLine}. */
    void remove(JobEntry entry) {
        entries.remove(entry.key);
        if (entry.isPlaceholder) {
            placeholdersBySerial.remove(entry.state.serial());
        }
        unlink(entry);
        if (entry.call == 0) {
            leaveLine(entry);
        }
        listener.get().removed(entry);
    }

    void leaveLine(JobEntry entry) {
        List<JobEntry> next = entry.queue.leaveLine(entry);
        next.forEach(listener.get()::unblocked);
        JobEntry placeholder = entry.isOrdered() ? placeholdersBySerial.get(entry.state.serial()) : null;
        if (placeholder != null) {
            listener.get().unblocked(placeholder);
        }
        if (next.isEmpty() && entry.isOrdered()) {
            changedQueues.add(entry.queue); // it may be empty now
        }
    }

    private void link(JobEntry entry, StoredJob job, JobState state) {
        // One instance per owner, instead of one per job.
        JobOwner owner = state.isDead() ? null : owner(state.owner());
        entry.state = owner == null ? state : state.with(state.phase(), owner.origin);
        entry.queue.enterLine(entry);
        if (owner == null) {
            entry.time = state.time() + job.job().retention();
            deadLetters.add(entry);
        } else {
            owner.jobs++;
            entry.time = state.time() == 0 ? job.enqueuedAt() : state.time();
            if (state.time() <= now.wallMillis() || state.isRunning()) {
                enterLane(entry, owner, job);
            } else {
                timers.add(entry);
            }
        }
        count(entry, 1);
    }

    private void enterLane(JobEntry entry, JobOwner owner, StoredJob job) {
        int concurrency = entry.concurrency();
        long group = concurrency == JobPolicy.UNLIMITED ? job.job().bulk() : -concurrency;
        JobLane.Key key = new JobLane.Key(entry.queue, entry.state.isRunning() ? JobLane.RUNNING : group);
        JobLane lane = owner.lanes.get(key);
        if (lane == null) {
            lane = new JobLane(owner, key, now.nanos());
            owner.lanes.put(key, lane);
            ownersWithLanes.add(owner);
            entry.queue.lanes.add(lane);
        }
        lane.due.add(entry);
        lane.inFlight += entry.call == 0 ? 0 : 1;
        entry.lane = lane;
    }

    private void unlink(JobEntry entry) {
        count(entry, -1);
        if (entry.state.isDead()) {
            deadLetters.remove(entry);
            return;
        }
        JobOwner owner = owner(entry.state.owner());
        JobLane lane = entry.lane;
        if (lane == null) {
            timers.remove(entry);
        } else {
            leaveLane(entry, lane);
        }
        owner.jobs--;
        removeIfUnused(owner);
    }

    private void leaveLane(JobEntry entry, JobLane lane) {
        candidates.remove(entry);
        entry.lane = null;
        lane.due.remove(entry);
        lane.inFlight -= entry.call == 0 ? 0 : 1;
        lane.changedAt = now.nanos();
        if (lane.due.isEmpty()) {
            entry.queue.lanes.remove(lane);
            lane.owner.lanes.remove(lane.key);
            if (lane.owner.lanes.isEmpty()) {
                ownersWithLanes.remove(lane.owner);
            }
        }
    }

    private void count(JobEntry entry, int sign) {
        entry.queue.count(entry, sign);
        changedQueues.add(entry.queue);
    }

    /** Moves at most this many jobs whose time has come into their lanes. */
    void promote(int limit) {
        for (int i = 0; i < limit && !timers.isEmpty() && timers.first().time <= now.wallMillis(); i++) {
            JobEntry entry = timers.first();
            timers.remove(entry);
            count(entry, -1);
            enterLane(entry, owner(entry.state.owner()), entry.decode());
            count(entry, 1);
            listener.get().unblocked(entry);
        }
    }

    /** Returns the dead letter that expires first; there must be one. */
    JobEntry firstDeadLetter() {
        return deadLetters.first();
    }

    /** Returns the wall-clock time at which the next dead letter expires, or {@code Long.MAX_VALUE}. */
    long nextExpiry() {
        return deadLetters.isEmpty() ? Long.MAX_VALUE : deadLetters.first().time + clockJump();
    }

    /** Returns the wall-clock time at which the next job is due, or {@code Long.MAX_VALUE}. */
    long nextTime() {
        return timers.isEmpty() ? Long.MAX_VALUE : timers.first().time;
    }

    /** Returns how far the wall clock has gained on the monotonic one. One member's jump must not expire dead letters. */
    private long clockJump() {
        return Math.max(0, now.wallMillis() - start.wallMillis() - (now.nanos() - start.nanos()) / 1_000_000);
    }

    private JobOwner owner(Origin origin) {
        JobOwner owner = owners.get(origin);
        if (owner == null) {
            owner = new JobOwner(origin);
            owners.put(origin, owner);
            checkPresence(owner);
        }
        return owner;
    }

    @Nullable JobOwner findOwner(Origin origin) {
        return owners.get(origin);
    }

    Collection<JobOwner> owners() {
        return owners.values();
    }

    Set<JobOwner> ownersWithLanes() {
        return ownersWithLanes;
    }

    /** Returns the owners of due jobs that are absent or have released them. */
    List<JobOwner> goneOwners() {
        List<JobOwner> gone = new ArrayList<>(ownersWithLanes);
        gone.removeIf(owner -> !owner.isGone());
        return gone;
    }

    /** Records that a member's release was written or renewed, or removed. */
    void released(Origin origin, boolean isReleased) {
        JobOwner owner = owner(origin);
        if (owner.releasedAt == null) {
            owner.lanes.values().forEach(lane -> lane.changedAt = now.nanos());
        }
        owner.releasedAt = isReleased ? now.nanos() : null;
        removeIfUnused(owner);
    }

    private void removeIfUnused(JobOwner owner) {
        if (owner.jobs == 0 && owner.releasedAt == null) {
            owners.remove(owner.origin);
        }
    }

    Set<Origin> members() {
        return members;
    }

    void members(Set<Origin> present) {
        members = present;
        owners.values().forEach(this::checkPresence);
    }

    private void checkPresence(JobOwner owner) {
        if (owner.origin.equals(self) || members.contains(owner.origin)) {
            owner.absentSince = null;
            owner.isReported = false;
            owner.suspects.clear();
            owner.lanes.values().forEach(JobLane::endAdoption);
        } else if (owner.absentSince == null) {
            owner.absentSince = now;
        }
    }

    List<DeadEntry> deadLetters(String queue) {
        QueueIndex index = queues.get(queue);
        return index == null
                ? List.of()
                : index.dead.stream().map(DeadEntry::new).toList();
    }

    /** Returns the counts of the queues that have changed since the last call. */
    List<JobCounts> takeCounts() {
        List<JobCounts> counts = new ArrayList<>(changedQueues.size());
        for (QueueIndex queue : changedQueues) {
            counts.add(queue.counts());
            if (queue.isEmpty()) {
                queues.remove(queue.name.name());
            }
        }
        changedQueues.clear();
        return counts;
    }
}
