package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.CallCommand;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Receives the outputs of a {@link JobCore}. No method may call the core before it returns. */
public interface JobEffects {

    /** Writes an entry of the job store, or with null removes it. */
    void write(Bytes key, @Nullable Bytes value);

    /**
     * Runs an action once all members have this member's writes so far and the core has seen theirs, or after a few
     * seconds. Two members that wrote at the same time then both know of it, and agree on which of them goes first.
     */
    void afterAgreement(Runnable action);

    /**
     * Like {@link #afterAgreement}, but waits for up to a minute, and without the members behind bad links if the rest is
     * a majority. Passes whether any member was left out, or has been removed and may return.
     */
    void afterQuorum(Consumer<Boolean> action);

    /** Submits an attempt under a new id, which it returns. Answered by {@link JobCore#attemptEnded}. */
    long submit(LongFunction<CallCommand.Submit> attempt);

    /** Withdraws an attempt, unless a worker has it. */
    void cancel(long call);

    /** Reports a job that is done, with the milliseconds since it was due. */
    void succeeded(String queue, long millis);

    /** Reports an attempt that failed, which another one will follow. */
    void retried(String queue);

    /** Reports a job that backs off because its workers keep shutting down. */
    void postponed(String queue, String id, long millis);

    /** Reports a job that this member has given up. */
    void gaveUp(DeadEntry letter);

    /** Reports dead letters that this member has deleted at the end of their retention. */
    void expired(List<DeadEntry> letters);

    /** Reports a dead letter whose place a new job with its id has taken. */
    void replaced(DeadEntry letter);

    /** Reports that this member has begun to adopt the jobs of a member that was lost. */
    void adopting(Origin owner, int jobs);
}
