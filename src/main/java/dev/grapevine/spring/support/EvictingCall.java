package dev.grapevine.spring.support;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * A call of a method that evicts when it ends. The events that are sent during the call wait for that eviction. Of
 * nested calls, only the outermost is visible, since it ends last.
 */
public final class EvictingCall {

    /** The method may run for long, or wait for a reaction to its event. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(1);

    private static final ThreadLocal<EvictingCall> CURRENT = new ThreadLocal<>();

    private final Scheduler timer;
    private final Sinks.Empty<Void> ended = Sinks.empty();

    /**
     * Creates a call that is not visible yet.
     *
     * @param timer limits the wait
     */
    public EvictingCall(Scheduler timer) {
        this.timer = timer;
    }

    /**
     * Returns what an event that is sent on this thread has to wait for.
     *
     * @return completes when the current call has ended, or a second from now; null if there is no call
     */
    public static @Nullable Mono<Void> awaitCurrent() {
        EvictingCall call = CURRENT.get();
        return call == null ? null : call.awaitUntil(call.now() + MAX_WAIT.toNanos());
    }

    private Mono<Void> awaitUntil(long deadline) {
        return Mono.defer(() -> {
            long left = deadline - now();
            return left <= 0
                    ? Mono.empty()
                    : ended.asMono()
                            .or(Mono.delay(Duration.ofNanos(left), timer).then());
        });
    }

    private long now() {
        return timer.now(TimeUnit.NANOSECONDS);
    }

    /** Makes the call visible on this thread until it {@linkplain #end ends} there. */
    public void begin() {
        if (CURRENT.get() == null) {
            CURRENT.set(this);
        }
    }

    /**
     * Makes the call visible to the reactive transactions within it.
     *
     * @param context the context of the subscriber to the method's result
     * @return the context for that result
     */
    public Context addTo(Context context) {
        return context.hasKey(EvictingCall.class) ? context : context.put(EvictingCall.class, this);
    }

    /** Runs an action with the context's call visible on this thread. */
    static void runIn(ContextView context, Runnable action) {
        EvictingCall outer = CURRENT.get();
        context.<EvictingCall>getOrEmpty(EvictingCall.class).ifPresent(EvictingCall::begin);
        try {
            action.run();
        } finally {
            CURRENT.set(outer);
        }
    }

    /** Releases the events. It must follow the evictions. */
    public void end() {
        if (equals(CURRENT.get())) {
            CURRENT.remove();
        }
        Sinks.EmitResult unused = ended.tryEmitEmpty();
    }
}
