package dev.grapevine.protocol.jobs;

/** A stored dead letter. Immutable, so it can be decoded on any thread. Times are wall-clock milliseconds. */
public final class DeadEntry {

    private final JobEntry entry;
    private final JobState state;

    DeadEntry(JobEntry entry) {
        this.entry = entry;
        this.state = entry.state;
    }

    public String queue() {
        return entry.queue.name.name();
    }

    public String id() {
        return JobFormat.idOf(entry.key);
    }

    public NewJob job() {
        return entry.decode().job();
    }

    public long enqueuedAt() {
        return entry.decode().enqueuedAt();
    }

    public long failedAt() {
        return state.time();
    }

    public int attempts() {
        return state.attempts();
    }

    public String error() {
        return state.error();
    }
}
