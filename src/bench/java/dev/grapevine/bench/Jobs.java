package dev.grapevine.bench;

import reactor.core.publisher.Flux;

/**
 * One member of a work queue. Member 0 is the sender; the others acknowledge each job and record it in a {@link Tally}.
 * The constructor takes a {@link Placement} and the tally, and returns when the member is ready.
 */
interface Jobs {

    /** Sends {@link Numbered} messages as fast as the system accepts them. The source is synchronous. */
    void sendAll(Flux<byte[]> jobs) throws Exception;
}
