package dev.grapevine.runtime.support;

import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.Scannable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Looks for proof that some code waits for a call, so that a deadlock fails early. A false result proves nothing, because
 * a tracer's subscriber hides those behind it.
 */
public final class CallerInspector {

    private static final Set<String> PUBLISHERS =
            Set.of(Mono.class.getName(), Flux.class.getName(), "reactor.core.publisher.NextProcessor");
    private static final int MAX_OPERATORS = 1_000;

    private CallerInspector() {}

    /** Returns whether the caller's operators lead to a subscriber. */
    public static boolean leadsTo(CoreSubscriber<?> caller, @Nullable Object subscriber) {
        return operators(caller).anyMatch(operator -> operator.equals(subscriber));
    }

    /** Returns whether the operators end in {@code block()}, and this thread has called that from within a class. */
    public static boolean blocks(CoreSubscriber<?> caller, Class<?> within) {
        return operators(caller).anyMatch(CallerInspector::isBlockingSubscriber) && isInBlock(within);
    }

    /** Returns whether this thread has called {@code block()} from within a class, though perhaps on another chain. */
    public static boolean isInBlock(Class<?> within) {
        return StackWalker.getInstance().walk(frames -> frames.dropWhile(frame -> !isBlockingMethod(frame))
                .anyMatch(frame -> frame.getClassName().equals(within.getName())));
    }

    private static boolean isBlockingSubscriber(Object subscriber) {
        return subscriber.getClass().getName().startsWith("reactor.core.publisher.Blocking");
    }

    private static boolean isBlockingMethod(StackWalker.StackFrame frame) {
        return PUBLISHERS.contains(frame.getClassName())
                && frame.getMethodName().startsWith("block");
    }

    private static Stream<Object> operators(CoreSubscriber<?> caller) {
        return Stream.<Object>iterate(caller, Objects::nonNull, CallerInspector::downstream)
                .limit(MAX_OPERATORS);
    }

    private static @Nullable Object downstream(Object operator) {
        return operator instanceof Scannable scannable ? scannable.scanUnsafe(Scannable.Attr.ACTUAL) : null;
    }
}
