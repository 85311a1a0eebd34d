package dev.grapevine.protocol.jobs;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.Departures;
import dev.grapevine.protocol.step.JobPolicy;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Stores what the {@link JobPolicy} decides after an attempt without success. */
final class FailureRecorder {

    /** In an outage all jobs carry an error. It does not count against the capacity, so it is kept short. */
    private static final int BRIEF_CHARS = 120;

    private final JobIndex index;
    private final JobTable table;
    private final RandomGenerator random;
    private final JobEffects out;

    FailureRecorder(JobIndex index, JobTable table, RandomGenerator random, JobEffects out) {
        this.index = index;
        this.table = table;
        this.random = random;
        this.out = out;
    }

    /** Records an attempt that was withdrawn, or whose worker is gone. */
    void record(JobEntry entry, int attempts, Cause cause) {
        record(entry, attempts, cause, null, "");
    }

    void record(JobEntry entry, int attempts, Cause cause, @Nullable Origin worker, String error) {
        if (entry.isPlaceholder) {
            table.remove(entry);
            return;
        }
        JobState state = entry.state;
        JobPolicy policy = entry.decode().job().policy();
        long now = index.now().wallMillis();
        Departures departures = JobPolicy.isDeparture(cause) && attempts > state.attempts()
                ? state.departures().after(Objects.requireNonNullElse(worker, state.owner()), now, random)
                : state.departures();
        JobPolicy.History history = policy.after(entry.history().with(departures), attempts, cause, worker);
        long delay = policy.delay(history, cause, random);
        entry.failedWorkers = delay == JobPolicy.NEVER ? List.of() : history.failedWorkers();
        if (delay == JobPolicy.NEVER) {
            table.update(
                    entry, state.after(history, JobState.Phase.DEAD, index.self, now, reason(history, cause, error)));
            out.gaveUp(new DeadEntry(entry));
            return;
        } else if (attempts > state.attempts()) {
            out.retried(entry.queue.name.name());
        }
        boolean keepsPlace = delay == 0 && history.failures() == state.failures();
        long dueAt = keepsPlace ? state.time() : now + delay / 1_000_000;
        if (departures.isExcessive() && !departures.equals(state.departures())) {
            dueAt = departures.resumeAt();
            out.postponed(entry.queue.name.name(), JobFormat.idOf(entry.key), dueAt - now);
        }
        table.update(entry, state.after(history, JobState.Phase.QUEUED, index.self, dueAt, brief(error)));
    }

    /** Keeps the root cause, which ends the description. */
    private static String brief(String error) {
        int causeAt = error.lastIndexOf("; caused by ");
        String cause = causeAt < 0 ? "" : error.substring(causeAt);
        String outer = error.substring(0, error.length() - cause.length());
        outer = shorten(outer, Math.max(BRIEF_CHARS / 4, BRIEF_CHARS - cause.length()));
        return shorten(outer + cause, BRIEF_CHARS);
    }

    private static String shorten(String text, int limit) {
        return text.length() <= limit ? text : text.substring(0, limit - 3) + "...";
    }

    private static String reason(JobPolicy.History history, Cause cause, String error) {
        if (history.departures().isExhausted()) {
            return "For about a day, every member that ran the job shut down; it may end them";
        }
        return cause == Cause.RESPONDER_LOST
                ? history.crashes() + " members in a row were lost while they ran the job; it may crash them"
                : error;
    }
}
