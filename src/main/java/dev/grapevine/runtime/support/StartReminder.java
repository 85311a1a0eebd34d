package dev.grapevine.runtime.support;

import dev.grapevine.internal.LogSanitizer;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Logs the remedy when a call waits for a node that nobody starts, once per level. The call cannot fail instead, because
 * only a caller that blocks the starting thread waits in vain. Thread-safe.
 */
@NullMarked
public final class StartReminder {

    private static final Duration DELAY = Duration.ofSeconds(5);

    private static final Logger log = LoggerFactory.getLogger(StartReminder.class);

    private final String cluster;
    private final Supplier<Scheduler> timers;
    private final Set<Level> logged = ConcurrentHashMap.newKeySet();

    /** Created for the first call, because the node has no timer before its bind. Guarded by this. */
    private @Nullable Scheduler timer;

    private volatile boolean isDismissed;

    public StartReminder(String cluster, Supplier<Scheduler> timers) {
        this.cluster = cluster;
        this.timers = timers;
    }

    /** Watches a call whose caller expects it to end soon. */
    public <T> Mono<T> watchCall(String description, Mono<T> call) {
        return watch(description, Level.WARN, call);
    }

    public void watchCall(String description, BooleanSupplier isWaiting) {
        schedule(description, Level.WARN, isWaiting);
    }

    /** Watches a call that beans commonly subscribe to long before a slow application starts, so it is no warning. */
    public <T> Mono<T> watchSubscription(String description, Mono<T> call) {
        return watch(description, Level.INFO, call);
    }

    private <T> Mono<T> watch(String description, Level level, Mono<T> call) {
        if (isDismissed) {
            return call;
        }
        return Mono.defer(() -> {
            AtomicBoolean isWaiting = new AtomicBoolean(true);
            schedule(description, level, isWaiting::get);
            return call.doFinally(signal -> isWaiting.set(false));
        });
    }

    private synchronized void schedule(String description, Level level, BooleanSupplier isWaiting) {
        if (!isDismissed && !logged.contains(level)) {
            timer = timer == null ? timers.get() : timer;
            timer.schedule(() -> remind(description, level, isWaiting), DELAY.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    private void remind(String description, Level level, BooleanSupplier isWaiting) {
        if (isWaiting.getAsBoolean() && logged.add(level)) {
            log.atLevel(level)
                    .log(
                            "{}: {} has waited {} s for this node, which has not been started. If the application hangs,"
                                    + " call start() first. In Spring, make the call from an ApplicationRunner instead of"
                                    + " a constructor or @PostConstruct",
                            cluster,
                            LogSanitizer.sanitize(description),
                            DELAY.toSeconds());
        }
    }

    /** Ends the reminders, because the node is starting or has stopped. */
    public synchronized void dismiss() {
        isDismissed = true;
        if (timer != null) {
            timer.dispose();
        }
    }
}
