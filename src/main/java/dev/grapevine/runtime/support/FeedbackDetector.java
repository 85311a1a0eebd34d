package dev.grapevine.runtime.support;

import dev.grapevine.topic.Topic;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.Scannable;

/**
 * Detects a publish call made by a subscriber that applies backpressure to the same topic. If such a call waited for
 * credit, the subscriber would be waiting for itself.
 */
public final class FeedbackDetector {

    /** A subscription, or an element of one, at the source of an operator chain. */
    public interface Source extends Scannable {

        /** Returns the topic to which the subscription applies backpressure, or null. */
        @Nullable Topic<?> pacedTopic();

        @Override
        @SuppressWarnings("rawtypes")
        default @Nullable Object scanUnsafe(Attr key) {
            return null;
        }
    }

    /** Bounds the search, also in chains whose operators refer to each other. */
    private static final int MAX_DEPTH = 64;

    private static final ThreadLocal<Topic<?>> DELIVERING = new ThreadLocal<>();

    private FeedbackDetector() {}

    /** Marks the current thread as delivering a topic, or none, and returns the previous mark. */
    static @Nullable Topic<?> mark(@Nullable Topic<?> topic) {
        Topic<?> previous = DELIVERING.get();
        DELIVERING.set(topic);
        return previous;
    }

    /**
     * Returns whether the call is made within a subscriber that applies backpressure to the topic, or its result flows
     * into an operator that such a subscription feeds.
     */
    public static boolean isFeedback(Predicate<@Nullable Topic<?>> topic, CoreSubscriber<?> caller) {
        if (topic.test(DELIVERING.get())) {
            return true;
        }
        Scannable operator = Scannable.from(caller);
        for (int depth = 0; operator.isScanAvailable() && depth < MAX_DEPTH; depth++) {
            if (isFedBy(topic, operator)) {
                return true;
            }
            operator = Scannable.from(operator.scanUnsafe(Scannable.Attr.ACTUAL));
        }
        return false;
    }

    /** Returns whether a subscription with backpressure on the topic is upstream of an operator. */
    public static boolean isFedBy(Predicate<@Nullable Topic<?>> topic, Object operator) {
        Object upstream = operator;
        for (int depth = 0; upstream instanceof Scannable scannable && depth < MAX_DEPTH; depth++) {
            if (upstream instanceof Source source) {
                return topic.test(source.pacedTopic());
            }
            upstream = scannable.scanUnsafe(Scannable.Attr.PARENT);
        }
        return false;
    }
}
