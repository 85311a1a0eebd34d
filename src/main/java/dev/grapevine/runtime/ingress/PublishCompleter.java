package dev.grapevine.runtime.ingress;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.scheduler.Scheduler;

/**
 * Completes waiting publish calls on the answer threads. One thread completes a whole batch. A caller may block that
 * thread, so it first schedules another one for the remaining calls. Thread-safe.
 */
final class PublishCompleter {

    private static final Logger log = LoggerFactory.getLogger(PublishCompleter.class);

    private final Scheduler answers;
    private final Queue<PublishCall> finished = new ConcurrentLinkedQueue<>();

    PublishCompleter(Scheduler answers) {
        this.answers = answers;
    }

    /** Queues claimed calls for the next {@link #flush}. They fail with the refusal, or succeed if it is null. */
    void add(List<PublishCall> calls, @Nullable String refusal) {
        for (PublishCall call : calls) {
            call.refusal = refusal;
            call.unblockFastPath(); // before completion, so that the caller's next message can take the fast path
        }
        finished.addAll(calls);
    }

    void flush() {
        try {
            answers.schedule(this::drain);
        } catch (RejectedExecutionException e) { // the node has stopped
            drain();
        }
    }

    private void drain() {
        PublishCall call = finished.poll();
        scheduleAnotherDrain();
        try {
            for (; call != null; call = finished.poll()) {
                if (call.caller != null && call.refusal != null) {
                    call.caller.error(new IllegalStateException(call.refusal));
                } else if (call.caller != null) {
                    call.caller.success();
                }
            }
        } finally {
            scheduleAnotherDrain(); // in case a subscriber has thrown
        }
    }

    private void scheduleAnotherDrain() {
        try {
            if (!finished.isEmpty()) {
                answers.schedule(this::drain);
            }
        } catch (RejectedExecutionException e) {
            log.trace("The node has stopped; completing the remaining publish calls on this thread", e);
        }
    }
}
