package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;

/** A command that waits for its terminal event. */
abstract class PendingCall {

    final long id;

    private volatile boolean isCancelled;

    PendingCall(long id) {
        this.id = id;
    }

    abstract CallCommand command();

    /** Called on the event loop before the core receives the command. */
    void admitted() {}

    /** Called on the event loop for each value of a stream. */
    void next(CallEvent.Next value) {}

    /** Called exactly once: on the event loop or, if the node has stopped, on any thread. Must not run user code. */
    abstract void end(CallEvent.Terminal event);

    final void cancel(CallGateway gateway) {
        isCancelled = true;
        gateway.send(new CallCommand.Cancel(id));
    }

    final boolean isCancelled() {
        return isCancelled;
    }

    final void fail(CallEvent.Cause cause) {
        end(new CallEvent.Failed(id, cause, null, Bytes.EMPTY, 0));
    }
}
