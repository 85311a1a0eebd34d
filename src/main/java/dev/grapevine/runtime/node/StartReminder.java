package dev.grapevine.runtime.node;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * Logs the remedy when a call waits for a node that nobody starts. The call cannot fail instead, because only a caller
 * that blocks the starting thread waits in vain. Thread-safe.
 */
@NullMarked
public final class StartReminder {

    static final Duration DELAY = Duration.ofSeconds(5);

    private static final Logger log = LoggerFactory.getLogger(StartReminder.class);

    private static final String REMEDY =
            "{}: {} has waited {} s for this node, which has not been started. Call start()"
                    + " first. In Spring, do not block on it in a constructor or @PostConstruct, but in an ApplicationRunner";

    private final String cluster;
    private final Supplier<Scheduler> timers;
    private final Sinks.Empty<Void> dismissed = Sinks.empty();
    private final AtomicBoolean hasCall = new AtomicBoolean();
    private final AtomicBoolean hasReadyCall = new AtomicBoolean();
    private volatile boolean isDismissed;

    /** The node has no timer before its bind, so each reminder creates one and disposes it. */
    StartReminder(String cluster, Supplier<Scheduler> timers) {
        this.cluster = cluster;
        this.timers = timers;
    }

    /** Reports a write, message, request or job that waits for the bind. */
    void callWaits() {
        remind(hasCall, () -> log.warn(REMEDY, cluster, "a call", DELAY.toSeconds()));
    }

    /** Not a warning, because beans commonly subscribe to {@code ready()} long before a slow application starts. */
    public void readyWaits() {
        remind(hasReadyCall, () -> log.info(REMEDY, cluster, "ready()", DELAY.toSeconds()));
    }

    private void remind(AtomicBoolean once, Runnable reminder) {
        if (!isDismissed && once.compareAndSet(false, true)) {
            Mono.using(
                            timers::get,
                            timer -> Mono.delay(DELAY, timer).doOnNext(due -> reminder.run()),
                            Scheduler::dispose)
                    .takeUntilOther(dismissed.asMono())
                    .subscribe();
        }
    }

    /** Ends the reminders, because the node is starting or has stopped. */
    void dismiss() {
        isDismissed = true;
        dismissed.tryEmitEmpty();
    }
}
