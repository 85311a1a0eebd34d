package dev.grapevine.bench;

import reactor.core.publisher.Mono;

/** One member of a lock system. The constructor takes a {@link Placement}, and returns when the member is ready. */
interface Locks {

    /** Waits for a lock, runs the work, and completes after the release. Fails if the lock was refused or lost. */
    Mono<Void> run(String name, Mono<Void> work);
}
