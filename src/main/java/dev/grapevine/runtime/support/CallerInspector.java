package dev.grapevine.runtime.support;

import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.Scannable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Determines whether the code that is subscribing to a call waits for it. Reactor's context does not show that. */
public final class CallerInspector {

    private static final Set<String> PUBLISHERS = Set.of(Mono.class.getName(), Flux.class.getName());
    private static final int MAX_OPERATORS = 1_000;

    private CallerInspector() {}

    /** Returns whether this thread is within {@code block()} or one of its variants. */
    public static boolean isBlocking() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> PUBLISHERS.contains(frame.getClassName())
                        && frame.getMethodName().startsWith("block")));
    }

    /** Returns whether the operators end in {@code block()} or one of its variants, on any thread. */
    public static boolean endsInBlock(CoreSubscriber<?> caller) {
        return isBlockingSubscriber(last(caller));
    }

    /** Returns whether the subscriber is that of {@code block()} or {@code toFuture()} itself, and no operator above it. */
    public static boolean isAwaited(CoreSubscriber<?> caller) {
        return operators(caller)
                .dropWhile(operator -> operator.getClass().getName().contains("RestoringThreadLocals"))
                .limit(1)
                .anyMatch(first -> first instanceof Future || isBlockingSubscriber(first));
    }

    private static boolean isBlockingSubscriber(CoreSubscriber<?> subscriber) {
        return subscriber.getClass().getName().startsWith("reactor.core.publisher.Blocking");
    }

    /** Returns whether the operators end in a {@code subscribe()} or {@code toFuture()} of their own. */
    public static boolean isDetached(CoreSubscriber<?> caller) {
        CoreSubscriber<?> last = last(caller);
        return last instanceof Future || last.getClass().getName().startsWith("reactor.core.publisher.Lambda");
    }

    /** Returns the subscriber of an operator, or null for any other object. */
    public static @Nullable CoreSubscriber<?> downstream(Object operator) {
        return operator instanceof Scannable scannable
                        && scannable.scanUnsafe(Scannable.Attr.ACTUAL) instanceof CoreSubscriber<?> subscriber
                ? subscriber
                : null;
    }

    /** Returns the subscriber and those downstream of it. */
    public static Stream<CoreSubscriber<?>> operators(CoreSubscriber<?> caller) {
        return Stream.<CoreSubscriber<?>>iterate(caller, Objects::nonNull, CallerInspector::downstream)
                .limit(MAX_OPERATORS);
    }

    /** Returns the subscriber at the end of the operators. */
    public static CoreSubscriber<?> last(CoreSubscriber<?> caller) {
        return operators(caller).reduce(caller, (earlier, later) -> later);
    }
}
