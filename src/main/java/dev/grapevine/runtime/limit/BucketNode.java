package dev.grapevine.runtime.limit;

import dev.grapevine.codec.Codec;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.request.RequestService;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** What buckets need from their node. */
public interface BucketNode {

    MemberId id();

    /** Returns the monotonic clock, in nanoseconds. */
    long now();

    long wallMillis();

    int maxPayloadBytes();

    /** @param usesEventLoop whether the service's handler runs there, and so never blocks */
    <Q> RequestService<Q, byte[]> service(String name, Codec<Q> requests, boolean usesEventLoop);

    /** A stopping node refuses requests, so that they cannot prolong its drain. Afterwards, these may still be sent. */
    Mono<byte[]> admitAfterDrain(Mono<byte[]> request);

    List<Member> members();

    /** Completes after the initial sync. */
    Mono<Void> synced();

    /** Returns whether the node has peers, or is about to look for them. */
    boolean expectsPeers();

    /** Runs a task on the event loop. Returns null if the node is not bound yet, or has stopped. */
    @Nullable Disposable schedule(Runnable task, long delayNanos);

    /** Returns the threads on which callers continue. */
    Scheduler threads();

    /** Ends on one of those threads. It fails if the node is not running, and never ends if the node stops first. */
    default Mono<Void> delay(long nanos) {
        Mono<Void> onEventLoop = Mono.create(sink -> {
            Disposable timer = schedule(sink::success, nanos);
            if (timer == null) {
                sink.error(new IllegalStateException("The node is not running"));
            } else {
                sink.onCancel(timer);
            }
        });
        return onEventLoop.publishOn(threads());
    }
}
