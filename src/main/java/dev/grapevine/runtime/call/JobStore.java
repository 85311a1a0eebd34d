package dev.grapevine.runtime.call;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.jobs.JobCore;
import dev.grapevine.protocol.step.Input;
import java.util.List;
import java.util.Map;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The replicated store of enqueued jobs, and the node around it. Confined to the event loop, unless noted. */
public interface JobStore {

    /** An attempt that has been at its worker since a wall-clock time in milliseconds. */
    record LongRun(Member worker, int attempt, long since) {}

    /** Thread-safe. */
    SortedTree<Siblings> entries();

    JobCore.Context context();

    /** Emits the entries after they have changed, possibly within a step. */
    Flux<SortedTree<Siblings>> versions();

    /** Signals, possibly within a step, that the context may have changed. */
    Flux<?> contextChanges();

    /** Runs steps, and sends their frames together. */
    void corked(Runnable steps);

    /** Applies writes before it returns. Must not be called within a step. */
    void write(List<Input.Write> writes);

    /** Completes when a second member, if there is one, and with storage some member's log have all writes so far. */
    Mono<Void> copied();

    /** Throws a {@code StorageException} while it is known that no member can store a job. Thread-safe. */
    void checkDisks();

    /** Throws an {@code IllegalStateException} if keyed jobs cannot be ordered for lack of links. Thread-safe. */
    void checkLinks();

    /** Answers the other members until the node stops. */
    Mono<Void> run();

    /** Publishes {@link JobCore#running} and {@link JobCore#longRuns}. Must not be called within a step. */
    void publishRunning(Map<String, Long> counts, Map<String, Long> longRuns);

    /** Returns the long runs of the present members, by the job's serial. Thread-safe. */
    Map<Long, LongRun> longRuns();

    /** Emits how many jobs all workers run, by queue, and then each change. */
    Flux<Map<String, Long>> running();

    /** Completes as described at {@link dev.grapevine.protocol.jobs.JobEffects#afterAgreement}, or fails after that time. */
    Mono<Void> agreed();

    /** See {@link dev.grapevine.protocol.jobs.JobEffects#afterQuorum}. Emits whether a member may have been left out. */
    Mono<Boolean> agreedByQuorum();

    /** Returns the limit for the key and value of an entry. Thread-safe. */
    int maxEntryBytes();
}
