package dev.grapevine.runtime.node;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Exceptions;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

/**
 * One call of {@code Grapevine.close()}. Only the node knows whether the caller may wait. It answers through the
 * subscriber context, which also passes through an application's wrapper that forwards only {@code stop()}.
 */
public final class NodeCloser {

    private static final Logger log = LoggerFactory.getLogger(NodeCloser.class);

    private volatile boolean waits = !Schedulers.isInNonBlockingThread();

    private NodeCloser() {}

    /** Subscribes to a node's stop and waits for it if possible. A failure is thrown to a caller that waits, or else logged. */
    public static void close(Mono<Void> stop) {
        NodeCloser closer = new NodeCloser();
        CompletableFuture<?> stopped = stop.contextWrite(context -> context.put(NodeCloser.class, closer))
                .toFuture();
        if (closer.waits) {
            try {
                stopped.get();
                return;
            } catch (ExecutionException failed) {
                throw Exceptions.propagate(Objects.requireNonNullElse(failed.getCause(), failed));
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        var unused = stopped.whenComplete((none, failure) -> {
            if (failure != null) {
                log.warn("Failed to stop the node cleanly", failure);
            }
        });
    }

    /** Keeps the subscriber from waiting, and returns true, if it is a call of {@link #close}. */
    static boolean forbidWaiting(ContextView subscriber) {
        subscriber.<NodeCloser>getOrEmpty(NodeCloser.class).ifPresent(closer -> closer.waits = false);
        return subscriber.hasKey(NodeCloser.class);
    }
}
