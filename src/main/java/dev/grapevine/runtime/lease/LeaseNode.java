package dev.grapevine.runtime.lease;

import dev.grapevine.codec.Codec;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.leases.LeaseEffect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** What leases need of their node. */
public interface LeaseNode {

    <V> ReplicatedMap<String, V> map(String name, Codec<V> values, MapOptions<V> options);

    SortedTree<Siblings> claims();

    /** Emits within each step that changes the claims, until the node stops. */
    Flux<?> claimChanges();

    /** Applies writes to the claims, unless the node has handed over its state. Runs on the event loop. */
    void writeClaims(List<Input.Write> writes);

    /** Must be subscribed to on the event loop, and terminates there. */
    Mono<Void> confirmClaims(LeaseEffect.Confirm confirm);

    /** Runs steps on the event loop, and sends their frames together. */
    void corked(Runnable steps);

    /** Returns the local member of a bound node. */
    Member self();

    List<Member> members();

    /** Returns how long this member lets others claim a lease first in partial-view mode, and null in a full mesh. */
    @Nullable Duration contentionDelay();

    /** Returns whether there are more members than this one may link to. */
    boolean exceedsMaxLinks();

    int expectedMembers();

    /** Returns the likely reason why no majority has confirmed a call, and its remedy. */
    String explainNoMajority();

    /** Completes when the node is ready, and fails if it stops first. */
    Mono<Void> ready();

    /** Returns the event loop, or null before the bind. */
    @Nullable Scheduler eventLoop();

    /** Returns the threads for user code, which may block. */
    Scheduler threads();

    /** Runs tasks on as few of the {@link #threads} as they need. */
    Executor signals();

    Lifecycle lifecycle();

    Time now();

    /** Returns the node's prefix for log messages. */
    String logName();
}
