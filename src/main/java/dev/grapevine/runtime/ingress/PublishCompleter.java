package dev.grapevine.runtime.ingress;

import dev.grapevine.runtime.support.TaskDispatcher;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.MonoSink;

/** Completes waiting publish calls on the answer threads. Thread-safe. */
final class PublishCompleter {

    private final TaskDispatcher answers;

    PublishCompleter(TaskDispatcher answers) {
        this.answers = answers;
    }

    /** Queues claimed calls for the next {@link #flush}. They fail with the refusal, or succeed if it is null. */
    void add(List<PublishCall> calls, @Nullable String refusal) {
        // Before any completion, so that a caller's next message can take the fast path.
        calls.forEach(PublishCall::unblockFastPath);
        for (PublishCall call : calls) {
            MonoSink<Void> caller = call.caller;
            if (caller != null) {
                answers.add(refusal == null ? caller::success : () -> caller.error(new IllegalStateException(refusal)));
            }
        }
    }

    void flush() {
        answers.flush();
    }
}
