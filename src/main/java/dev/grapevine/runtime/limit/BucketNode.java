package dev.grapevine.runtime.limit;

import dev.grapevine.codec.Codec;
import dev.grapevine.membership.MemberId;
import dev.grapevine.request.RequestService;
import java.time.Duration;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** What buckets need from their node. */
public interface BucketNode {

    MemberId id();

    /** Returns the monotonic clock, in nanoseconds. */
    long now();

    <Q> RequestService<Q, byte[]> service(String name, Codec<Q> requests);

    /** Completes after the initial sync. */
    Mono<Void> synced();

    /** Returns whether the node has peers, or is about to look for them. */
    boolean expectsPeers();

    Mono<Void> delay(Duration duration);

    /** Returns the threads on which callers continue. */
    Scheduler threads();
}
