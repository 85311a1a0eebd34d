package dev.grapevine.runtime.support;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Limits the number and the total payload size of the in-flight calls of one kind. Thread-safe. */
public final class InFlightCalls {

    /** The weight of one call in {@link #state}, which exceeds any byte total. */
    private static final long CALL = 1L << 40;

    private final String callLimit;
    private final String byteLimit;
    private final int maxCalls;
    private final long maxBytes;

    /** Calls and bytes in one number, so that a rejected call never displaces another, even briefly. */
    private final AtomicLong state = new AtomicLong();

    /**
     * Creates a limiter.
     *
     * @param kind the name of the calls in error messages
     * @param maxCalls the maximum number of calls, less than 2<sup>23</sup>
     * @param maxBytes the maximum total size, less than 2<sup>40</sup>
     */
    public InFlightCalls(String kind, int maxCalls, long maxBytes) {
        this.callLimit = maxCalls + " " + kind;
        this.byteLimit = maxBytes + " bytes of " + kind;
        this.maxCalls = maxCalls;
        this.maxBytes = maxBytes;
    }

    /**
     * Counts a call from its subscription on, or fails it if it would exceed a limit. The call is released before its
     * terminal signal, so the subscriber can call again immediately.
     */
    public Mono<Void> track(long size, Supplier<Mono<Void>> call) {
        return Mono.using(() -> acquire(size), acquired -> call.get(), this::release, true);
    }

    /**
     * Counts a call until {@link #release} and returns its size.
     *
     * @throws IllegalStateException if the call would exceed a limit
     */
    public long acquire(long size) {
        String exceeded = tryAcquire(size);
        if (exceeded != null) {
            throw new IllegalStateException(
                    "In-flight limit of " + exceeded + " exceeded; wait for earlier calls to complete");
        }
        return size;
    }

    /** Counts a call until {@link #release} and returns null, or returns the limit that the call would exceed. */
    public @Nullable String tryAcquire(long size) {
        return tryAcquire(size, maxCalls, maxBytes);
    }

    /** Like {@link #tryAcquire(long)}, with lower limits for this call. */
    public boolean tryAcquireWithin(long size, int calls, long bytes) {
        return tryAcquire(size, calls, bytes) == null;
    }

    private @Nullable String tryAcquire(long size, int calls, long bytes) {
        while (true) {
            long before = state.get();
            if (before / CALL >= calls) {
                return callLimit;
            }
            if (before % CALL + size > bytes) {
                return byteLimit;
            }
            if (state.compareAndSet(before, before + CALL + size)) {
                return null;
            }
        }
    }

    public void release(long size) {
        release(1, size);
    }

    /** Releases several calls of this total size. */
    public void release(int calls, long size) {
        state.addAndGet(-CALL * calls - size);
    }

    /** Returns whether more than a quarter of either limit is in use. */
    public boolean isBusy() {
        long now = state.get();
        return now / CALL > maxCalls / 4 || now % CALL > maxBytes / 4;
    }
}
