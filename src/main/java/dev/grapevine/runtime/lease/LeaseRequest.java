package dev.grapevine.runtime.lease;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.LeaseException;
import dev.grapevine.lease.LeaseLostException;
import dev.grapevine.protocol.leases.LeaseTerms;
import dev.grapevine.protocol.step.Time;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * One subscription's request for a lease, and then the lease itself. The event loop decides, and the signals are emitted
 * on user threads. Thread-safe.
 */
final class LeaseRequest implements Lease {

    final LeaseName id;
    final LeaseOptions options;
    final LeaseTerms terms;
    final ProtectedBranches branches;

    /** How long to wait for other holders, or null to wait indefinitely. */
    final @Nullable Duration wait;

    private final LeaseNode node;
    private final Sinks.Empty<Void> granted = Sinks.empty();
    private final Sinks.Empty<Void> lost = Sinks.empty();
    private final AtomicReference<@Nullable Runnable> onReleased = new AtomicReference<>();

    private volatile long token;
    private volatile boolean isCancelled;
    private volatile boolean hasEnded;
    private volatile boolean isInvalidated;
    private volatile @Nullable Long delayedUntil;
    private Supplier<@Nullable Throwable> renewalFailure = () -> null;
    private @Nullable LeaseLostException loss;

    /** The start of the last confirmed write, or null if the lease is not held. */
    private @Nullable Time confirmedAt;

    LeaseRequest(LeaseNode node, LeaseName id, LeaseOptions options, @Nullable Duration wait) {
        this.node = node;
        this.id = id;
        this.options = options;
        this.terms = options.terms();
        this.branches = new ProtectedBranches(id);
        this.wait = wait;
    }

    @Override
    public String name() {
        return id.name();
    }

    @Override
    public long token() {
        return token;
    }

    @Override
    public boolean isValid() {
        return !isCancelled && !isFinished() && isHeld();
    }

    @Override
    public <T> Mono<T> protect(Mono<T> branch) {
        return branches.protect(Objects.requireNonNull(branch, "branch"));
    }

    /** Tells work that polls its lease to end. The lease is held until it has. */
    void cancel() {
        isCancelled = true;
    }

    /** Records that the caller waits no longer. */
    void end() {
        hasEnded = true;
    }

    boolean isFinished() {
        return hasEnded && branches.isEmpty();
    }

    Duration startReleaseDelay() {
        delayedUntil = node.now().nanos() + options.releaseDelay().toNanos();
        return options.releaseDelay();
    }

    /** Returns the nanoseconds until the release delay ends. */
    long remainingDelay() {
        Long until = delayedUntil;
        return until == null ? 0 : until - node.now().nanos();
    }

    boolean isHeld() {
        return remaining() > 0;
    }

    /** Returns the nanoseconds until the deadline, and ends the lease if it has passed. */
    synchronized long remaining() {
        if (confirmedAt == null) {
            return 0;
        }
        long remaining = terms.remaining(confirmedAt, node.now());
        if (remaining <= 0) {
            lose(describeExpiry());
        }
        return remaining;
    }

    String describeExpiry() {
        return "it was not renewed within " + NANOSECONDS.toMillis(terms.validity()) + " ms, because " + options.rule()
                + " did not confirm or this process was paused";
    }

    synchronized void grant(long token, Time claimedAt, Supplier<@Nullable Throwable> renewalFailure) {
        if (isInvalidated) {
            return;
        }
        this.renewalFailure = renewalFailure;
        this.token = token;
        confirmedAt = claimedAt;
        signal(granted::tryEmitEmpty);
    }

    void refuse(LeaseException reason) {
        signal(() -> granted.tryEmitError(reason));
    }

    /** Returns false after the deadline, since a lease is never revived. */
    synchronized boolean renew(Time startedAt) {
        if (isHeld()) {
            confirmedAt = startedAt;
        }
        return isHeld();
    }

    synchronized void lose(String reason) {
        if (confirmedAt != null) {
            confirmedAt = null;
            loss = new LeaseLostException("Lost the " + id + ": " + reason, renewalFailure.get());
            signal(lost::tryEmitEmpty);
        }
    }

    /** Returns why the lease ended before its work, or null. */
    synchronized @Nullable LeaseLostException loss() {
        remaining();
        return loss;
    }

    boolean isInvalidated() {
        return isInvalidated;
    }

    synchronized void invalidate(Runnable whenReleased) {
        onReleased.set(whenReleased);
        isInvalidated = true;
        confirmedAt = null;
    }

    void markReleased() {
        Optional.ofNullable(onReleased.getAndSet(null)).ifPresent(this::signal);
    }

    boolean wasGranted() {
        return token != 0;
    }

    Mono<Void> granted() {
        return granted.asMono();
    }

    Mono<Void> lost() {
        return lost.asMono();
    }

    private void signal(Runnable signal) {
        node.signals().execute(signal);
    }

    @Override
    public String toString() {
        return id + " with token " + token;
    }
}
