package dev.grapevine.runtime.lease;

import dev.grapevine.lease.LeaseHeldException;
import dev.grapevine.lease.LeaseLostException;
import dev.grapevine.lease.LeaseUnavailableException;
import dev.grapevine.lease.ScheduledRun;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/**
 * Passes one call of {@code runNow} at a time to the subscription of a task. The run belongs to that subscription, so it
 * is reported there, and outlasts a caller that cancels.
 */
final class TaskTrigger {

    private final LeaseName id;
    private final Sinks.Many<Call> calls = Sinks.many().unicast().onBackpressureBuffer();
    private @Nullable Call current;
    private boolean isClosed;

    TaskTrigger(LeaseName id) {
        this.id = id;
    }

    LeaseName id() {
        return id;
    }

    Flux<Call> calls() {
        return calls.asFlux();
    }

    synchronized Flux<ScheduledRun> fire() {
        if (isClosed) {
            return Flux.error(unavailable(id));
        }
        if (current != null && !current.hasEnded) {
            return Flux.error(new LeaseHeldException("The " + id + " has already been started on this member"));
        }
        Call call = new Call();
        current = call;
        calls.tryEmitNext(call); // fails only just before close(), which ends the call
        return call.started.asMono().concatWith(call.result.asMono());
    }

    void close() {
        Call open;
        synchronized (this) {
            isClosed = true;
            open = current;
        }
        if (open != null && !open.hasEnded) {
            open.started.tryEmitError(unavailable(id));
            open.fail(new LeaseLostException("The run of the " + id + " was cancelled with its schedule", null));
        }
    }

    static LeaseUnavailableException unavailable(LeaseName id) {
        return new LeaseUnavailableException("Cannot run the " + id + ": this member is starting or stopping", null);
    }

    static final class Call {

        private final Sinks.One<ScheduledRun> started = Sinks.one();
        private final Sinks.One<ScheduledRun> result = Sinks.one();
        private volatile boolean hasEnded;

        void start(ScheduledRun run) {
            started.tryEmitValue(run);
        }

        void end(ScheduledRun run) {
            hasEnded = true;
            result.tryEmitValue(run);
        }

        void fail(Throwable error) {
            hasEnded = true;
            started.tryEmitError(error);
            result.tryEmitError(error);
        }
    }
}
