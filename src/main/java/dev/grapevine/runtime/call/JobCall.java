package dev.grapevine.runtime.call;

import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.header.Headers;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.request.CallOutcome;
import org.jspecify.annotations.Nullable;

/** The sender's side of a job. It keeps the value, which a dead letter returns. */
final class JobCall<T> extends PendingCall {

    /** Receives the end of a job, on the event loop. */
    @FunctionalInterface
    interface Listener<T> {
        /** The letter is null if the job succeeded or was cancelled. */
        void ended(JobCall<T> job, @Nullable DeadLetter<T> letter);
    }

    /** About the heap that an open span takes, with Brave or OpenTelemetry. */
    private static final int SPAN_BYTES = 2_560;

    /** The heap that a waiting job and its subscription take beyond {@link QueueOptions#JOB_OVERHEAD_BYTES}. */
    private static final int UNCOUNTED_BYTES = 384;

    /** Up to this many jobs that is negligible, and a limit computed from the public constant holds exactly. */
    private static final int SMALL_BACKLOG = 1_000;

    private final CallContext context;
    private final QueueState<T> queue;
    private final T value;
    private final CallCommand.Submit submit;
    private final int overhead;
    private final Listener<T> listener;
    private final long sentAt;

    JobCall(
            CallContext context,
            QueueState<T> queue,
            T value,
            CallCommand.Submit submit,
            boolean hasSpan,
            Listener<T> listener) {
        super(submit.id());
        this.context = context;
        this.queue = queue;
        this.value = value;
        this.submit = submit;
        this.overhead = QueueOptions.JOB_OVERHEAD_BYTES
                + (queue.jobs() < SMALL_BACKLOG ? 0 : UNCOUNTED_BYTES)
                + (hasSpan ? SPAN_BYTES : 0);
        this.listener = listener;
        this.sentAt = context.now();
    }

    /** Returns the bytes that the job counts in the backlog. */
    long size() {
        return (long) HeaderedBytes.size(submit.payload()) + overhead;
    }

    @Override
    CallCommand command() {
        return submit;
    }

    @Override
    void admitted() {
        queue.reportAfterStep();
    }

    @Override
    void end(CallEvent.Terminal event) {
        CallOutcome outcome = event instanceof CallEvent.Failed ? CallOutcome.CANCELLED : CallOutcome.SUCCESS;
        DeadLetter<T> letter = null;
        if (event instanceof CallEvent.Failed failed && failed.cause() != CallEvent.Cause.CANCELLED) {
            Throwable error = CallErrors.of(failed, queue.name, submit.policy().timeout(), null);
            outcome = CallErrors.outcome(error);
            Headers headers = Headers.fromBytes(HeaderedBytes.headersOf(submit.payload()));
            letter = new DeadLetter<>(queue.name.name(), value, failed.attempts(), error, headers);
            queue.giveUp(letter);
        }
        context.observer().jobEnded(queue.name.name(), outcome, context.now() - sentAt);
        queue.release(size());
        listener.ended(this, letter);
    }
}
