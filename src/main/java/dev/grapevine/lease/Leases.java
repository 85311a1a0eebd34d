package dev.grapevine.lease;

import dev.grapevine.membership.Member;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Runs work on one member at a time.
 *
 * <pre>{@code
 * Leases leases = grapevine.leases(Replicas.majority());
 * leases.lead("importer", lease -> importer.run(lease.token())).subscribe();
 * }</pre>
 *
 * <p>A lease is held until the work's publisher terminates. If the caller cancels, the node leaves or the work fails with a
 * timeout, the {@linkplain #withGracePeriod grace period} applies. A branch that the work itself cancels is covered if it
 * is wrapped in {@link Lease#protect}.
 *
 * <p>Leases are not reentrant: a nested call for the same name is refused, at the latest when its wait ends.
 *
 * <p>If a lease cannot be renewed, the work is cancelled before another member can hold it.
 * No lease stops a process that is paused, or a request that is already in flight: a resource that must not be
 * changed by a former holder has to check the {@linkplain Lease#token() fencing token}.
 *
 * <p>Work is subscribed to on one of the node's threads, outside any transaction of the caller. It may block that thread, which cancellation interrupts.
 * Names have 1 to 1,024
 * characters. {@code lead}, {@code run} and {@code tryRun} share their names; {@code once} and {@code schedule} each
 * have their own. See {@code docs/guide/leases.md} for the guarantees and their conditions.
 *
 * <p>Under {@code majority()}, exclusion requires that the members' clock rates differ by at most 10%. The clocks need
 * not show the same time. Under {@code all()}, it also requires that each starting member finds the others, and that no
 * running member is declared dead. A member that declares the holder dead takes the lease with a higher token, which
 * ends the first term when the two meet. Heavy packet loss can cause this, especially between two members.
 *
 * <p>Under {@code all()}, a member that is paused or unreachable delays all acquisitions until it is declared dead. A
 * holder keeps its lease while it reaches half of the members, including itself.
 *
 * <p>An acquisition takes one round trip, or two for a majority of more than three members. Releasing a lease that was
 * held for over 10 ms can take another, and {@code once} takes three more. Every member receives every claim. A
 * released claim is removed within a minute. A member can hold and await 16,384 leases; further calls fail with
 * {@link LeaseUnavailableException}.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface Leases {

    /**
     * Competes for a name, and subscribes to the work in each term that this member wins. After losing a term, it
     * competes again. It may be subscribed to before the node starts.
     *
     * <p>If the leader stops or cancels, its successor starts after the grace period. If the leader is killed, paused
     * or partitioned, its successor starts within the lease time. Under {@code all()}, the successor also waits until
     * the leader is declared dead. In partial-view mode, members stagger their claims by up to 5 s among 1,000 members.
     *
     * <p>If you stop and start a Spring context, subscribe again on {@code ContextStartedEvent}.
     *
     * @param name the name
     * @param work called once per term
     * @param <T> the type of the work's values
     * @return the values of all terms. It terminates as the work does, and completes when the node leaves or stops
     */
    <T> Flux<T> lead(String name, Function<? super Lease, ? extends Publisher<? extends T>> work);

    /**
     * Waits for a lease, and runs the work while holding it. Members that wait take turns.
     *
     * <p>Each member serves its own callers in order. The work has the caller's Reactor context. If the work may never
     * end, add a {@code timeout} to this call.
     *
     * <p>If the work chains or blocks on a lock that it already holds, that call is refused immediately. If a tracer or
     * another thread hides the nesting, the call is refused when its wait ends, and a chained {@code lead} after 20 s.
     * A call that the work only starts, as with {@code subscribe()}, waits its turn.
     *
     * @param name the name
     * @param wait how long to wait for other holders; reaching the other members may take up to 5 s more
     * @param work called at most once per subscription
     * @param <T> the result type
     * @return the work's result, after the release unless that is delayed. The release has then been written to every
     *     link that is not congested. It fails with {@link LeaseHeldException} or {@link LeaseUnavailableException} if
     *     the work did not start, and with {@link LeaseLostException} if it was cancelled
     */
    <T> Mono<T> run(String name, Duration wait, Function<? super Lease, ? extends Mono<? extends T>> work);

    /**
     * Runs the work unless the lease is held.
     *
     * @param name the name
     * @param work called at most once per subscription; its values are ignored
     * @return true after the work has completed, or false if the lease is held. It fails with {@link
     *     LeaseUnavailableException} if that is unknown, and with {@link LeaseLostException} if the work was cancelled
     */
    Mono<Boolean> tryRun(String name, Function<? super Lease, ? extends Publisher<?>> work);

    /**
     * Emits true to at most one caller in the cluster per name and duration. It emits false only if another caller
     * was given true: a call that fails, or is cancelled before its answer, does not use up the name.
     *
     * <p>If the first caller fails, nobody does its work, so do not guard a retried handler with this method. For
     * exactly-once effects, insert a unique row in the work's transaction. Do not add a {@code timeout}: the call has
     * its own, and a cancellation that coincides with the answer uses up the name.
     *
     * <p>If a caller crashes or is partitioned in the last milliseconds of its call, the others cannot tell its answer.
     * Their calls for the name fail until the partition heals, the name is reset or the duration ends.
     *
     * <p>For its duration, each name takes about 300 bytes of the state budget, in the map {@code grapevine.once}. A
     * full restart without storage forgets all names, and a restore forgets those used since the backup.
     *
     * @param name the name, such as an idempotency key
     * @param duration how long later callers get false, measured by the members' wall clocks; at least 1 ms
     * @return whether this caller is the first. It fails with {@link LeaseUnavailableException} if that is unknown,
     *     and with {@link dev.grapevine.storage.StorageException} if too few disks can store the name
     */
    Mono<Boolean> once(String name, Duration duration);

    /**
     * Makes a name of {@link #once} new again, for example after its first caller has rolled back.
     *
     * @param name the name
     * @return a {@code Mono} that completes when the next call on any member can be the first, or fails with {@link
     *     LeaseUnavailableException}
     */
    Mono<Void> resetOnce(String name);

    /**
     * Runs a task on one of the members that subscribe, at most once per planned time. Runs do not overlap. If several
     * planned times have passed, the latest is run and the others are reported as {@linkplain ScheduledRun#skipped()
     * skipped}. It may be subscribed to before the node starts.
     *
     * <p>These rules decide where and when the task runs:
     *
     * <ul>
     *   <li>The member whose clock is furthest ahead runs the task, early by that difference. After a failed run, the
     *       other members get a head start.
     *   <li>If the task was off on all members, the latest missed time runs when it is turned on. After a full restart,
     *       this requires storage; without storage, missed times are not reported.
     *   <li>While a deploy changes the schedule, each version plans its own times. Past times of the new schedule are
     *       not run.
     *   <li>In partial-view mode, the task stays with the member that ran it last. The others stagger their claims as
     *       for {@link #lead}. They wait 2 s more while that member is present and its last run has not failed.
     * </ul>
     *
     * <p>A run that hangs blocks the task on all members. It is logged after a minute or one period.
     *
     * @param name the name, which identifies the task across members and deploys
     * @param schedule the planned times
     * @param task called with the lease and the planned time; its values are ignored, and a failure is logged
     * @return the ended runs that this member made or found interrupted. It completes when the node leaves or stops and
     *     the current run has ended
     */
    Flux<ScheduledRun> schedule(
            String name, Schedule schedule, BiFunction<? super Lease, ? super Instant, ? extends Publisher<?>> task);

    /**
     * Runs a task like {@link #schedule(String, Schedule, BiFunction)}, with options for interrupted and late runs.
     *
     * @param name the name, which identifies the task across members and deploys
     * @param schedule the planned times
     * @param options the limits of repeats and lateness
     * @param task called with the lease and the planned time, which is the same in a repeat
     * @return the ended runs that this member made, or found interrupted and did not repeat
     */
    Flux<ScheduledRun> schedule(
            String name,
            Schedule schedule,
            TaskOptions options,
            BiFunction<? super Lease, ? super Instant, ? extends Publisher<?>> task);

    /**
     * Starts a task that this member schedules, unless it is running on any member. The run is recorded, reported and
     * repeated like any other. Its planned time is the current time, or one that is due. Cancelling does not end the run.
     *
     * @param name the task's name
     * @return the run when it starts, and again when it has succeeded or failed. It fails with {@link LeaseHeldException}
     *     if another run does not end within 2 s, {@link LeaseUnavailableException} if that is unknown, {@link
     *     LeaseLostException} if the run is interrupted, and {@link IllegalArgumentException} if this member does not
     *     schedule the task
     */
    Flux<ScheduledRun> runNow(String name);

    /**
     * Returns the latest run of a scheduled task on any member, from the local replica.
     *
     * @param name the task's name
     * @return the run, or empty before the first
     */
    Optional<ScheduledRun> lastRun(String name);

    /**
     * Returns the member that holds a name, from the local replica. Use it to display or route, not to exclude.
     *
     * @param name a name of {@link #lead}, {@link #run} or {@link #tryRun}
     * @return the holder, or empty if none of the present members is known to hold it
     */
    Optional<Member> holder(String name);

    /**
     * Streams {@link #holder}, which is sampled four times per second.
     *
     * @param name the name
     * @return the current holder once the node is ready, followed by each change
     */
    Flux<Optional<Member>> holders(String name);

    /**
     * Returns leases with another lease time. A longer one outlasts longer pauses and outages, and a shorter one is taken
     * over sooner after a crash. Members may use different times for a name.
     *
     * @param leaseTime from 1 s to 1 h; 10 s by default
     * @return the modified copy
     */
    Leases withLeaseTime(Duration leaseTime);

    /**
     * Returns leases with another grace period: the time for which cancelled work keeps its lease, and for which a
     * {@linkplain Lease#protect protected} branch may outlast its work. Choose more than your longest commit takes.
     *
     * <p>A JDBC statement, a future or a commit continues after its cancellation, and Reactor does not report its end.
     * The grace period therefore applies to a lease, and to the enclosing leases, in these cases:
     *
     * <ul>
     *   <li>The caller of {@code run} or {@code tryRun} cancels. The work continues, and the lease is released when it
     *       ends. Work that outlasts the grace period is cancelled, and keeps the lease for a second period.
     *   <li>A leader or schedule is cancelled, a leader's node leaves, or the drain times out. The work is cancelled
     *       immediately.
     *   <li>The work or a protected branch fails with a {@code TimeoutException}, or with an error caused by one.
     *   <li>The lease is lost. The work is cancelled immediately, and other members can take the lost lease as soon as
     *       it expires.
     * </ul>
     *
     * <p>If cancelled work still blocks the thread on which it started, the lease is kept until the work returns.
     *
     * @param gracePeriod from 0 to 1 h; by default 5 s, or half the lease time if that is shorter
     * @return the modified copy
     */
    Leases withGracePeriod(Duration gracePeriod);

    /**
     * Returns leases that are kept for some time after their work has ended in any way. That covers cancelled branches
     * without {@link Lease#protect}, but each successor waits that long, unless the holder crashes. The caller gets its
     * result without waiting, and {@link #once} is not affected.
     *
     * @param releaseDelay from 0, the default, to 1 h
     * @return the modified copy
     */
    Leases withReleaseDelay(Duration releaseDelay);

    /**
     * Returns the rule of these leases. Under Spring it follows from the properties, and suits an atomic map too.
     *
     * @return {@link Replicas#majority()} or {@link Replicas#all()}
     * @since 0.9.0
     */
    Replicas rule();
}
