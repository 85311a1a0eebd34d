package dev.grapevine.bench;

import reactor.core.publisher.Mono;

/**
 * One member of a request/reply system. Member 0 is the caller; the others record each request in a {@link Tally} and
 * echo it. The constructor takes a {@link Placement} and the tally, and returns when the member is ready.
 */
interface Requests {

    /** Sends a {@link Numbered} message to one responder, and emits the number in its reply. */
    Mono<Long> request(byte[] message);
}
