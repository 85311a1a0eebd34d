package dev.grapevine.runtime.lease;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.LeaseException;
import dev.grapevine.lease.LeaseLostException;
import dev.grapevine.protocol.step.Time;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * One subscription's request for a lease, and then the lease itself. The event loop decides, and the signals are emitted
 * on user threads. Thread-safe.
 */
final class LeaseRequest implements Lease {

    final LeaseName id;
    final LeaseOptions options;

    /** How long to wait for other holders, or null to wait indefinitely. */
    final @Nullable Duration wait;

    /** The timeout of the wait, and later that of the lease. */
    final Disposable.Swap timer = Disposables.swap();

    private final LeaseNode node;
    private final Sinks.Empty<Void> granted = Sinks.empty();
    private final Sinks.Empty<Void> lost = Sinks.empty();
    private final Sinks.Empty<Void> released = Sinks.empty();

    private volatile long token;
    private volatile boolean isCancelled;
    private volatile @Nullable Throwable renewalFailure;
    private @Nullable LeaseLostException loss;

    /** The start of the last confirmed write, or null if the lease is not held. */
    private @Nullable Time confirmedAt;

    LeaseRequest(LeaseNode node, LeaseName id, LeaseOptions options, @Nullable Duration wait) {
        this.node = node;
        this.id = id;
        this.options = options;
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
        return !isCancelled && isHeld();
    }

    /** Tells work that polls its lease to end. The lease is held until it has. */
    void cancel() {
        isCancelled = true;
    }

    boolean isHeld() {
        return remaining() > 0;
    }

    /** Returns the nanoseconds until the deadline, and ends the lease if it has passed. */
    synchronized long remaining() {
        if (confirmedAt == null) {
            return 0;
        }
        long remaining = remaining(options, confirmedAt, node.now());
        if (remaining <= 0) {
            lose("it was not renewed within " + NANOSECONDS.toMillis(options.validity()) + " ms, because "
                    + options.rule() + " did not confirm or this process was paused");
        }
        return remaining;
    }

    /** Uses both clocks, since the monotonic one may stand still while a virtual machine is suspended. */
    static long remaining(LeaseOptions options, Time confirmedAt, Time now) {
        long byWallClock = MILLISECONDS.toNanos(now.wallMillis() - confirmedAt.wallMillis());
        return options.validity() - Math.max(now.nanos() - confirmedAt.nanos(), byWallClock);
    }

    synchronized void grant(long token, Time claimedAt) {
        this.token = token;
        confirmedAt = claimedAt;
        signal(granted::tryEmitEmpty);
    }

    void refuse(LeaseException reason) {
        timer.dispose();
        signal(() -> granted.tryEmitError(reason));
    }

    /** A confirmation after the deadline does not revive the lease. */
    synchronized void renewed(Time startedAt) {
        renewalFailure = null;
        if (isHeld()) {
            confirmedAt = startedAt;
        }
    }

    void renewalFailed(Throwable error) {
        renewalFailure = error;
    }

    synchronized void lose(String reason) {
        if (confirmedAt != null) {
            confirmedAt = null;
            loss = new LeaseLostException("Lost the " + id + ": " + reason, renewalFailure);
            signal(lost::tryEmitEmpty);
        }
    }

    /** Returns why the lease ended before its work, or null. */
    synchronized @Nullable LeaseLostException loss() {
        remaining();
        return loss;
    }

    synchronized void invalidate() {
        confirmedAt = null;
    }

    void markReleased() {
        signal(released::tryEmitEmpty);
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

    Mono<Void> released() {
        return released.asMono();
    }

    private void signal(Runnable signal) {
        try {
            node.threads().schedule(signal);
        } catch (RejectedExecutionException stopped) {
            signal.run();
        }
    }

    @Override
    public String toString() {
        return id + " with token " + token;
    }
}
