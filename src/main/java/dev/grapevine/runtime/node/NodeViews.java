package dev.grapevine.runtime.node;

import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.protocol.stores.readiness.ReadinessCondition;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.runtime.cluster.MembershipView;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.store.ComparisonView;
import dev.grapevine.runtime.store.ConfirmationTracker;
import dev.grapevine.runtime.store.StoreViews;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.runtime.support.LatestValue;
import dev.grapevine.runtime.topic.MessageBatch;
import dev.grapevine.runtime.topic.TopicViews;
import dev.grapevine.tls.TlsStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Sinks;

/**
 * The state of a node that users read and subscribe to: members, topics, stores, health and readiness. Updated on the
 * event loop and read from any thread.
 */
public final class NodeViews {

    private final MembershipView members = new MembershipView();
    private final TopicViews topics = new TopicViews();
    private final StoreViews stores = new StoreViews();
    private final ComparisonView comparisons = new ComparisonView();
    private final QuorumView quorum;
    private final ConfirmationTracker confirmations;
    private final LatestValue<JoinState> joinState = new LatestValue<>();
    private final LatestValue<NodeHealth> health = new LatestValue<>(NodeHealth.GOOD);
    private final LatestValue<Tuning> tuning = new LatestValue<>();
    private final Sinks.Many<Effect.HandedOver> handedOver =
            Sinks.many().multicast().directBestEffort();
    private final Sinks.Empty<Void> left = Sinks.empty();
    private final LatestValue<InitialSync> initialSync = new LatestValue<>(new InitialSync(
            InitialSync.Stage.SEEKING, List.of(), 0, 0, List.of(ReadinessCondition.STARTED.label()), List.of()));
    private volatile @Nullable TlsStatus tls;
    private volatile boolean isPartial;
    private Supplier<OptionalInt> badLinks = OptionalInt::empty;
    private volatile int maxLinks = Integer.MAX_VALUE;
    private volatile List<LinkStatus> links = List.of();

    /** The subscriptions that have received elements since the last {@link #wake()}. */
    private final List<DrainSubscription<?>> pending = new ArrayList<>();

    /** Creates the views of a node that is not connected to a core and has no expected cluster size. */
    NodeViews() {
        this(new CommandQueue(), 0, () -> 0);
    }

    NodeViews(CommandQueue commands, int expectedMembers, LongSupplier wallMillis) {
        this.quorum = new QuorumView(expectedMembers, wallMillis);
        this.confirmations = new ConfirmationTracker(commands, members::members, quorum);
    }

    public MembershipView members() {
        return members;
    }

    public QuorumView quorum() {
        return quorum;
    }

    public ComparisonView comparisons() {
        return comparisons;
    }

    TopicViews topics() {
        return topics;
    }

    public StoreViews stores() {
        return stores;
    }

    public ConfirmationTracker confirmations() {
        return confirmations;
    }

    /** Queues a batch for the subscribers of a stream, which receive it after {@link #wake()}. */
    void offer(String stream, MessageBatch batch) {
        topics.offer(stream, batch, pending::add);
    }

    /** Queues a notice of possible tail loss for the subscribers of all topics. */
    void offer(Effect.TailLoss unheard) {
        topics.offer(unheard, pending::add);
    }

    /** Makes a diff visible to readers immediately, and to subscribers after {@link #wake()}. */
    void updateStores(List<Effect.OfStore> diff) {
        stores.publish(diff, pending::add);
    }

    boolean hasPendingSubscribers() {
        return !pending.isEmpty();
    }

    void wake() {
        for (int i = 0; i < pending.size(); i++) {
            pending.get(i).wake();
        }
        pending.clear();
    }

    public LatestValue<JoinState> joinState() {
        return joinState;
    }

    public LatestValue<NodeHealth> health() {
        return health;
    }

    void setBadLinksSource(Supplier<OptionalInt> source) {
        badLinks = source;
    }

    void modeChanged(Effect.ModeChanged change) {
        isPartial = change.isPartial();
    }

    boolean isPartial() {
        return isPartial;
    }

    /** See {@link dev.grapevine.protocol.NodeCore#badLinks}. Confined to the event loop. */
    OptionalInt badLinks() {
        return badLinks.get();
    }

    void linksSampled(List<LinkStatus> sample) {
        links = sample;
    }

    void setMaxLinks(int limit) {
        maxLinks = limit;
    }

    public int maxLinks() {
        return maxLinks;
    }

    public List<LinkStatus> links() {
        return links;
    }

    public LatestValue<Tuning> tuning() {
        return tuning;
    }

    public LatestValue<InitialSync> initialSync() {
        return initialSync;
    }

    void tlsChanged(TlsStatus changed) {
        tls = changed;
    }

    public Optional<TlsStatus> currentTls() {
        return Optional.ofNullable(tls);
    }

    /** Emits, on the event loop, the result of each future hand-over. */
    Sinks.Many<Effect.HandedOver> handedOver() {
        return handedOver;
    }

    Sinks.Empty<Void> left() {
        return left;
    }

    /** Completes all streams, including those that the shutdown awaits. */
    void complete() {
        left.tryEmitEmpty();
        handedOver.tryEmitComplete();
        links = List.of();
        completeStreams();
    }

    /** Completes the application's streams and ends the calls that wait for confirmations. */
    void completeStreams() {
        confirmations.close();
        joinState.complete();
        health.complete();
        tuning.complete();
        initialSync.complete();
        quorum.complete();
        comparisons.complete();
        members.complete();
        topics.complete();
        stores.complete();
    }
}
