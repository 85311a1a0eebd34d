package dev.grapevine.runtime.ingress;

import reactor.core.publisher.Mono;

/** Delays the completion of applied writes for the node's storage. */
public interface WriteBarrier {

    /** The barrier of a node without storage. */
    WriteBarrier NONE = (store, applied) -> applied;

    /** Extends a write until storage allows it to complete. Both complete on the event loop. */
    Mono<Void> afterWrite(String store, Mono<Void> applied);

    /** Returns whether a completed write must be on disk, so that none can complete before the node is bound. */
    default boolean requiresSync() {
        return false;
    }
}
