package dev.grapevine.runtime.ingress;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.scheduler.Scheduler;

/**
 * Tells callers how their calls have ended. Many end together, and one thread tells them one after the other. Whoever is told may
 * hold that thread, so it first calls another one for those that are left.
 */
final class PublishCompleter {

    private static final Logger log = LoggerFactory.getLogger(PublishCompleter.class);

    private final Scheduler threads;
    private final Queue<PublishCall> ended = new ConcurrentLinkedQueue<>();

    /**
     * Nobody is to be told anything.
     *
     * @param threads where callers are told
     */
    PublishCompleter(Scheduler threads) {
        this.threads = threads;
    }

    /** Calls have ended; {@link #tell} has to follow. */
    void add(List<PublishCall> calls) {
        ended.addAll(calls);
    }

    void tell() {
        try {
            threads.schedule(this::tellAll);
        } catch (RejectedExecutionException e) { // the node has stopped
            tellAll();
        }
    }

    private void tellAll() {
        PublishCall call = ended.poll();
        callAnother();
        try {
            for (; call != null; call = ended.poll()) {
                call.tell();
            }
        } finally {
            callAnother(); // if a subscriber has thrown
        }
    }

    private void callAnother() {
        try {
            if (!ended.isEmpty()) {
                threads.schedule(this::tellAll);
            }
        } catch (RejectedExecutionException e) {
            log.trace("The node has stopped, and this thread tells all that are left", e);
        }
    }
}
