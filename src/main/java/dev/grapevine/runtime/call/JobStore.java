package dev.grapevine.runtime.call;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.jobs.JobCore;
import dev.grapevine.protocol.step.Input;
import java.util.List;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The replicated store of enqueued jobs, and the node around it. Confined to the event loop, unless noted. */
public interface JobStore {

    /** Thread-safe. */
    SortedTree<Siblings> entries();

    JobCore.Context context();

    /** Signals, within the step that causes it, that the entries or the context may have changed. */
    Flux<?> changes();

    /** Applies writes before it returns. Must not be called within a step. */
    void write(List<Input.Write> writes);

    /** Completes when a second member, if there is one, and this member's storage have all writes so far. */
    Mono<Void> copied();

    /** Completes as described at {@link dev.grapevine.protocol.jobs.JobEffects#afterAgreement}, or fails after that time. */
    Mono<Void> agreed();

    /** See {@link dev.grapevine.protocol.jobs.JobEffects#afterQuorum}. Emits whether a member may have been left out. */
    Mono<Boolean> agreedByQuorum();

    /** Returns the limit for the key and value of an entry. Thread-safe. */
    int maxEntryBytes();
}
