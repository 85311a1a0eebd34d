package dev.grapevine.runtime.call;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.queue.DeadLetter;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the dead letters of one queue: the first one immediately, and the following ones as a sum after an interval or
 * when the node stops. The last line therefore has the total. Thread-safe.
 */
final class DeadLetterLog {

    private static final Logger log = LoggerFactory.getLogger(QueueState.class);
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    private final CallContext context;
    private final CallName queue;

    private long total;
    private long logged;
    private @Nullable DeadLetter<?> lastUnlogged;
    private boolean isInInterval;
    private boolean isClosed;

    DeadLetterLog(CallContext context, CallName queue) {
        this.context = context;
        this.queue = queue;
    }

    synchronized void add(DeadLetter<?> letter) {
        total++;
        lastUnlogged = letter;
        if (!isInInterval || isClosed) {
            flush();
        }
    }

    synchronized long total() {
        return total;
    }

    synchronized void close() {
        isClosed = true;
        flush();
    }

    private synchronized void flush() {
        DeadLetter<?> letter = lastUnlogged;
        isInInterval = letter != null;
        if (letter == null) {
            return;
        }
        long count = total - logged;
        log.warn(
                "{}: gave up a job of {}{} (attempts: {}, dead letters so far: {}): {}",
                context.node().get(),
                LogSanitizer.sanitize(queue.toString()),
                count == 1 ? "" : " and " + (count - 1) + " before it",
                letter.attempts(),
                total,
                CallErrors.describe(letter.error()));
        logged = total;
        lastUnlogged = null;
        context.gateway().schedule(this::flush, INTERVAL);
    }
}
