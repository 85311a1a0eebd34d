package dev.grapevine.runtime.call;

import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.request.CallOutcome;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.MonoSink;

/** The caller's side of a request with at most one reply. */
final class SingleCall<R> extends PendingCall {

    private final ServiceView<?, R> service;
    private final CallCommand.Request request;
    private final MonoSink<R> sink;
    private final long startedAt;

    /** Whether the call counts towards the in-flight limit itself, rather than as a part of {@code requestAll}. */
    private final boolean isCounted;

    SingleCall(ServiceView<?, R> service, CallCommand.Request request, MonoSink<R> sink, boolean isCounted) {
        super(request.id());
        this.service = service;
        this.request = request;
        this.sink = sink;
        this.isCounted = isCounted;
        this.startedAt = service.context().now();
    }

    void start() {
        CallGateway gateway = service.context().gateway();
        gateway.submit(this);
        sink.onCancel(() -> cancel(gateway));
    }

    @Override
    CallCommand command() {
        return request;
    }

    @Override
    void end(CallEvent.Terminal event) {
        if (isCounted) {
            service.inFlight().release(HeaderedBytes.size(request.payload()));
        }
        service.context().gateway().signals.add(() -> signal(event));
    }

    private void signal(CallEvent.Terminal event) {
        if (isCancelled()) {
            service.report(CallOutcome.CANCELLED, startedAt);
            return;
        }
        R reply;
        try {
            reply = replyOf(event);
        } catch (RuntimeException error) {
            service.report(CallErrors.outcome(error), startedAt);
            sink.error(error);
            return;
        }
        service.report(CallOutcome.SUCCESS, startedAt);
        sink.success(reply);
    }

    private @Nullable R replyOf(CallEvent.Terminal event) {
        if (event instanceof CallEvent.Failed failed) {
            throw service.errorOf(failed, request.member());
        }
        return event instanceof CallEvent.Replied replied
                ? service.decode(replied.payload(), replied.responder())
                : null;
    }
}
