package dev.grapevine.runtime.node;

import dev.grapevine.membership.NodeHealth;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Filling;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.runtime.cluster.MembershipView;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.store.ComparisonView;
import dev.grapevine.runtime.store.ConfirmationTracker;
import dev.grapevine.runtime.store.StoreViews;
import dev.grapevine.runtime.support.ConflatedState;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.runtime.topic.MessageBatch;
import dev.grapevine.runtime.topic.TopicViews;
import dev.grapevine.tls.TlsStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/** What the outside sees of a node: members, topics, stores, and whether it has found others. */
public final class NodeViews {

    private final MembershipView members = new MembershipView();
    private final TopicViews topics = new TopicViews();
    private final StoreViews stores = new StoreViews();
    private final ConflatedState<String, JoinState> joinState = new ConflatedState<>();
    private final ConflatedState<String, NodeHealth> health = new ConflatedState<>();
    private final ConflatedState<String, Tuning> tuning = new ConflatedState<>();
    private final ConflatedState<String, Filling> filling = new ConflatedState<>();
    private final Sinks.Many<Long> handedOver = Sinks.many().multicast().directBestEffort();
    private final Sinks.Empty<Void> left = Sinks.empty();
    private final List<DrainSubscription<?>> given = new ArrayList<>();
    private final ComparisonView comparisons = new ComparisonView();
    private final QuorumView quorum;
    private @Nullable ConfirmationTracker confirming;
    private volatile @Nullable TlsStatus tls;

    /** Views of a node that does not know how many members there are to be. */
    NodeViews() {
        this(new QuorumView(0, () -> 0));
    }

    NodeViews(QuorumView quorum) {
        this.quorum = quorum;
        health.put("", NodeHealth.GOOD);
        filling.put("", Filling.SEEKING);
    }

    public MembershipView members() {
        return members;
    }

    public QuorumView quorum() {
        return quorum;
    }

    TopicViews topics() {
        return topics;
    }

    /** Puts a run into the buffers of the subscribers; they begin with it once they are woken. On the node's thread. */
    void offer(String stream, MessageBatch run) {
        topics.offer(stream, run, given::add);
    }

    /** Tells the subscribers of all topics that a publisher may have said more; on the node's thread. */
    void offer(Effect.Unheard unheard) {
        topics.offer(unheard, given::add);
    }

    /** Whether subscribers wait to be woken. */
    boolean isAnyGiven() {
        return !given.isEmpty();
    }

    /** Wakes the subscribers that were given something. On the node's thread. */
    void wake() {
        for (int i = 0; i < given.size(); i++) {
            given.get(i).wake();
        }
        given.clear();
    }

    StoreViews stores() {
        return stores;
    }

    /** Shows readers what a step has made of the stores; their subscribers are told once they are woken. On the node's thread. */
    void showStores(List<Effect> effects) {
        stores.show(effects, given::add);
    }

    void joinChanged(JoinState state) {
        joinState.put("", state);
    }

    void healthChanged(NodeHealth changed) {
        health.put("", changed);
    }

    public Flux<NodeHealth> health(Scheduler delivery) {
        return health.changes(delivery).map(ConflatedState.Change::state);
    }

    void tuned(Tuning changed) {
        tuning.put("", changed);
    }

    public Flux<Tuning> tuning(Scheduler delivery) {
        return tuning.changes(delivery).map(ConflatedState.Change::state);
    }

    public Flux<JoinState> joinStates(Scheduler delivery) {
        return joinState.changes(delivery).map(ConflatedState.Change::state);
    }

    public NodeHealth currentHealth() {
        NodeHealth now = health.get("");
        return now == null ? NodeHealth.GOOD : now;
    }

    public Optional<JoinState> currentJoinState() {
        return Optional.ofNullable(joinState.get(""));
    }

    void fillingChanged(Filling changed) {
        filling.put("", changed);
    }

    /** How far the node has been filled with what others hold: the latest, then each change. */
    public Flux<Filling> filling(Scheduler delivery) {
        return filling.changes(delivery).map(ConflatedState.Change::state);
    }

    public Filling currentFilling() {
        Filling now = filling.get("");
        return now == null ? Filling.SEEKING : now;
    }

    void tlsChanged(TlsStatus changed) {
        tls = changed;
    }

    public Optional<TlsStatus> currentTls() {
        return Optional.ofNullable(tls);
    }

    void handedOver(long operations) {
        handedOver.tryEmitNext(operations);
    }

    /** The end of each hand-over from now on, with how many operations were left behind; on the node's thread. */
    Flux<Long> handedOver() {
        return handedOver.asFlux();
    }

    /** Who is told how waiting for other members ends. */
    void confirming(ConfirmationTracker calls) {
        confirming = calls;
    }

    public ComparisonView comparisons() {
        return comparisons;
    }

    void confirmed(Effect.Confirmed end) {
        if (confirming != null) {
            confirming.confirmed(end);
        }
    }

    void leaveConfirmed() {
        left.tryEmitEmpty();
    }

    Mono<Void> left() {
        return left.asMono();
    }

    /** No more will come. */
    void complete() {
        left.tryEmitEmpty();
        if (confirming != null) {
            confirming.close();
        }
        joinState.complete();
        health.complete();
        tuning.complete();
        filling.complete();
        quorum.complete();
        comparisons.complete();
        handedOver.tryEmitComplete();
        members.complete();
        topics.complete();
        stores.complete();
    }
}
