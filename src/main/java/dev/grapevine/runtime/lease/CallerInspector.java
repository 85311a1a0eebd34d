package dev.grapevine.runtime.lease;

import java.util.Set;
import java.util.concurrent.Future;
import reactor.core.CoreSubscriber;
import reactor.core.Scannable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Determines whether the code that is subscribing to a call waits for it. Reactor's context does not show that. */
final class CallerInspector {

    private static final Set<String> PUBLISHERS = Set.of(Mono.class.getName(), Flux.class.getName());
    private static final Set<Class<?>> DETACHED_SUBSCRIBERS =
            Set.of(Mono.never().subscribe().getClass(), Flux.never().subscribe().getClass());
    private static final int MAX_OPERATORS = 1_000;

    private CallerInspector() {}

    /** Returns whether this thread is within {@code block()} or one of its variants. */
    static boolean isBlocking() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> PUBLISHERS.contains(frame.getClassName())
                        && frame.getMethodName().startsWith("block")));
    }

    /** Returns whether the operators end in a {@code subscribe()} or {@code toFuture()} of their own. */
    static boolean isDetached(CoreSubscriber<?> caller) {
        Object subscriber = caller;
        for (int depth = 0; subscriber != null && depth < MAX_OPERATORS; depth++) {
            if (subscriber instanceof Future || DETACHED_SUBSCRIBERS.contains(subscriber.getClass())) {
                return true;
            }
            subscriber = Scannable.from(subscriber).scanUnsafe(Scannable.Attr.ACTUAL);
        }
        return false;
    }
}
