package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.request.CallOutcome;
import dev.grapevine.request.RemoteFailureException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Operators;

/**
 * The caller's side of a request with a stream of replies. It forwards the subscriber's demand in portions, so that
 * neither member buffers more than a few megabytes even if the demand is unbounded. The first demand starts the call.
 */
final class StreamCall<R> {

    private static final int INITIAL_WINDOW = 16;
    private static final int WINDOW_BYTES = 4 << 20;

    private final ServiceView<?, R> service;
    private final CallGateway gateway;
    private final long timeout;
    private final Bytes payload;
    private final FluxSink<R> sink;

    private final Queue<CallEvent> events = new ConcurrentLinkedQueue<>();
    private final AtomicInteger undelivered = new AtomicInteger();

    // Guarded by this object.
    private @Nullable PendingCall call;
    private boolean isCancelled;
    private long unforwarded;
    private int outstanding;
    private int largestReply = 1;

    /** Limits the window while few replies have arrived, because a small header may precede large chunks. */
    private int slowStart = INITIAL_WINDOW;

    // Confined to the delivery of events, which follows the start.
    private long startedAt;
    private boolean hasEnded;

    StreamCall(ServiceView<?, R> service, long timeout, Bytes payload, FluxSink<R> sink) {
        this.service = service;
        this.gateway = service.context().gateway();
        this.timeout = timeout;
        this.payload = payload;
        this.sink = sink;
    }

    void start() {
        sink.onCancel(this::cancel);
        sink.onRequest(replies -> {
            try {
                requested(replies);
            } catch (IllegalStateException inFlightLimit) {
                sink.error(inFlightLimit);
            }
        });
    }

    private synchronized void requested(long replies) {
        unforwarded = Operators.addCap(unforwarded, replies);
        forward();
    }

    private synchronized void delivered(int bytes) {
        outstanding--;
        largestReply = Math.max(largestReply, bytes);
        slowStart = Math.min(slowStart + 1, CallMessage.MAX_DEMAND);
        forward();
    }

    private void forward() {
        int window = Math.max(2, Math.min(slowStart, WINDOW_BYTES / largestReply));
        int replies = (int) Math.min(unforwarded, window - outstanding);
        if (isCancelled || replies <= 0 || (replies < unforwarded && replies < window / 2)) {
            return;
        }
        outstanding += replies;
        unforwarded -= unforwarded == Long.MAX_VALUE ? 0 : replies;
        if (call == null) {
            open(replies);
        } else {
            gateway.send(new CallCommand.More(call.id, replies));
        }
    }

    private void open(int demand) {
        service.inFlight().acquire(HeaderedBytes.size(payload));
        startedAt = service.context().now();
        CallCommand.Request request = service.command(timeout, demand, payload);
        call = new PendingCall(request.id()) {
            @Override
            CallCommand command() {
                return request;
            }

            @Override
            void next(CallEvent.Next value) {
                enqueue(value);
            }

            @Override
            void end(CallEvent.Terminal event) {
                service.inFlight().release(HeaderedBytes.size(payload));
                enqueue(event);
            }
        };
        gateway.submit(call);
    }

    private synchronized void cancel() {
        isCancelled = true;
        if (call != null) {
            call.cancel(gateway);
        }
    }

    private void enqueue(CallEvent event) {
        events.add(event);
        if (undelivered.getAndIncrement() == 0) {
            gateway.signals.add(this::deliverAll);
        }
    }

    private void deliverAll() {
        do {
            CallEvent event = events.remove();
            if (!hasEnded) {
                deliver(event);
            }
        } while (undelivered.decrementAndGet() > 0);
    }

    private void deliver(CallEvent event) {
        if (sink.isCancelled()) {
            end(CallOutcome.CANCELLED);
        } else if (event instanceof CallEvent.Next next) {
            emit(next);
        } else if (event instanceof CallEvent.Failed failed) {
            fail(service.errorOf(failed, service.options().member()));
        } else {
            end(CallOutcome.SUCCESS);
            sink.complete();
        }
    }

    private void emit(CallEvent.Next next) {
        R reply;
        try {
            reply = service.decode(next.payload(), next.responder());
        } catch (RemoteFailureException error) {
            cancel();
            fail(error);
            return;
        }
        sink.next(reply);
        delivered(next.payload().length());
    }

    private void fail(RuntimeException error) {
        end(CallErrors.outcome(error));
        sink.error(error);
    }

    private void end(CallOutcome outcome) {
        hasEnded = true;
        service.report(outcome, startedAt);
    }
}
